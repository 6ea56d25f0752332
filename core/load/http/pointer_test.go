package http

import (
	"encoding/json"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	_ "github.com/windtunnel/windtunnel/internal/dev/rapidseed"
)

// checkPointer requires that valueAt finds the same value for a JSON pointer as a lookup in the document that
// encoding/json has decoded.
func checkPointer(t require.TestingT, text, pointer string) {
	var node any
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber()
	require.NoError(t, decoder.Decode(&node))
	exists := true
	for _, token := range strings.Split(pointer, "/")[1:] {
		token = unescape.Replace(token)
		list, _ := node.([]any)
		if object, is := node.(map[string]any); is {
			node, exists = object[token]
		} else if i, err := strconv.Atoi(token); err == nil && i >= 0 && i < len(list) && strconv.Itoa(i) == token {
			node = list[i]
		} else {
			exists = false
		}
		if !exists {
			break
		}
	}
	value, ok := valueAt([]byte(text), pointer)
	require.Equal(t, exists, ok, "%s in %s", pointer, text)
	if exists {
		require.Equal(t, valueOf(node), value, "%s in %s", pointer, text)
	}
}

func drawJSON(t *rapid.T, depth int) string {
	space := func() string { return rapid.SampledFrom([]string{"", "", " ", "\r\n\t"}).Draw(t, "space") }
	texts := []string{`"a"`, `"\u0061"`, `"0"`, `""`, `"a/~"`, `"\\"`, `"\"],:{"`, "\"\xe9\""}
	kind := rapid.IntRange(0, min(3*depth, 4)).Draw(t, "kind")
	if kind == 0 {
		return space() + rapid.SampledFrom(append(texts, "-1.50e3", "0", "true", "null")).Draw(t, "value") + space()
	}
	parts := make([]string, rapid.IntRange(0, 4).Draw(t, "length"))
	for i := range parts {
		parts[i] = drawJSON(t, depth-1)
		if kind > 2 {
			parts[i] = space() + rapid.SampledFrom(texts).Draw(t, "name") + space() + ":" + parts[i]
		}
	}
	if kind > 2 {
		return space() + "{" + space() + strings.Join(parts, ",") + "}" + space()
	}
	return space() + "[" + space() + strings.Join(parts, ",") + "]" + space()
}

func TestAPointerFindsTheSameValueAsInADecodedDocument(t *testing.T) {
	tokens := []string{"", "/a", "/0", "/1", "/01", "/", "/a~1~0", `/\`, "/\ufffd"}
	rapid.Check(t, func(t *rapid.T) {
		text := drawJSON(t, 3)
		for _, first := range tokens {
			for _, second := range tokens {
				checkPointer(t, text, first+second)
			}
		}
	})
}
