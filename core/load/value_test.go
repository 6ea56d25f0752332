package load_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/load"
)

func TestFillReplacesPlaceholdersInURLHeadersAndBody(t *testing.T) {
	target := load.Target{
		Method: "POST", URL: "http://t/${a.x}/${a.y}?q=${a.x}", Timeout: time.Second,
		Headers: []load.Header{{Name: "Authorization", Value: "Bearer ${a.x}"}},
		Body:    []byte(`{"id": "${b.z}", "price": "$5", "open": "${"}`),
	}
	require.NoError(t, target.Validate())
	require.Equal(t, []string{"a.x", "a.y", "b.z"}, target.Placeholders())
	values := map[string]string{"a.x": "1", "a.y": "${a.x}", "b.z": "3"}
	filled, missing := target.Fill(func(name string) (string, bool) {
		value, ok := values[name]
		return value, ok
	})
	require.Empty(t, missing)
	require.Equal(t, "http://t/1/%24%7Ba.x%7D?q=1", filled.URL, "placeholders inside a value are not replaced")
	require.Equal(t, "Bearer 1", filled.Headers[0].Value)
	require.Equal(t, `{"id": "3", "price": "$5", "open": "${"}`, string(filled.Body))
	require.Equal(t, "Bearer ${a.x}", target.Headers[0].Value, "the original target is unchanged")
	delete(values, "a.y")
	_, missing = target.Fill(func(name string) (string, bool) {
		value, ok := values[name]
		return value, ok
	})
	require.Equal(t, "a.y", missing)
}

// lookup has one name, whose value must be encoded in every context.
func lookup(name string) (string, bool) {
	return "ab+c/d== \"ü\"\\\n", name == "a.b"
}

// A value is percent-encoded in a URL or a form, escaped inside a JSON string, and otherwise inserted unchanged.
func TestAValueIsEncodedForItsPlace(t *testing.T) {
	const (
		raw     = "ab+c/d== \"ü\"\\\n"
		percent = `ab%2Bc%2Fd%3D%3D%20%22%C3%BC%22%5C%0A`
		inside  = `ab+c/d== \"ü\"\\\n`
	)
	for _, c := range []struct{ kind, body, want string }{
		{"", `{"a": "x${a.b}y"}`, `{"a": "x` + inside + `y"}`},
		{"", `{"a\"${a.b}": ${a.b}}`, `{"a\"` + inside + `": ` + raw + `}`},
		{"", ` [ "\\", ${a.b}]`, ` [ "\\", ` + raw + `]`},
		{"", `{"a": "${a.b|raw}"}`, `{"a": "` + raw + `"}`},
		{"", `text ${a.b}`, `text ` + raw},
		{"application/vnd.api+JSON; charset=utf-8", `"${a.b}"`, `"` + inside + `"`},
		{"application/graphql", `{ user(id: "${a.b}") }`, `{ user(id: "` + raw + `") }`},
		{"application/x-www-form-urlencoded", `a=${a.b}&b=${a.b|raw}`, `a=` + percent + `&b=` + raw},
	} {
		target := load.Target{Body: []byte(c.body)}
		if c.kind != "" {
			target.Headers = []load.Header{{Name: "content-type", Value: c.kind}}
		}
		filled, missing := target.Fill(lookup)
		require.Empty(t, missing)
		require.Equal(t, c.want, string(filled.Body), c.body)
	}
	for url, want := range map[string]string{
		"http://t/x/${a.b}?q=${a.b}":      "http://t/x/" + percent + "?q=" + percent,
		"http://t/x?q=${a.b|raw}":         "http://t/x?q=" + raw,
		"http://t?q=${a.b}":               "http://t?q=" + percent,
		"http://t${a.b}/${a.b}":           "http://t" + raw + "/" + percent,
		"http://t${a.b}${a.b}":            "http://t" + raw + percent, // the first value contains the path
		"https://user.${none.x}.t/${a.b}": "https://user.${none.x}.t/" + percent,
	} {
		filled, _ := load.Target{URL: url}.Fill(lookup)
		require.Equal(t, want, filled.URL, url)
	}
	filled, _ := load.Target{Headers: []load.Header{{Name: "A", Value: "x ${a.b}"}}}.Fill(lookup)
	require.Equal(t, "x "+raw, filled.Headers[0].Value)
}

func TestTextThatLooksLikeAPlaceholderCanBeSent(t *testing.T) {
	for body, want := range map[string]string{
		"Hello ${!user}":      "Hello ${user}",
		"${!a.b} is ${a.b}":   "${a.b} is " + "ab+c/d== \"ü\"\\\n",
		"${!!x}":              "${!x}",
		"$${a.b|raw}":         "$ab+c/d== \"ü\"\\\n",
		"${a b} ${} ${ $ {x}": "${a b} ${} ${ $ {x}",
		"${x|y} ${a.b|}":      "${x|y} ${a.b|}",
		"${!":                 "${",
	} {
		filled, _ := load.Target{Body: []byte(body)}.Fill(lookup)
		require.Equal(t, want, string(filled.Body), body)
	}
}

func TestPlaceholderNamesOmitSuffixesSuchAsRaw(t *testing.T) {
	target := load.Target{Body: []byte("${a.b|raw} ${a.b} ${!c.d} ${e} ${a.b|rwa}")}
	require.Equal(t, []string{"a.b", "e", "a.b|rwa"}, target.Placeholders(), "a misspelled suffix stays in the name")
}

// Each key is a part of the error message for its invalid list of values to extract from the response.
func TestInvalidProvideRulesAreRefused(t *testing.T) {
	for want, provide := range map[string][]load.Provide{
		"provide.name":            {{Name: "a b", Header: "X"}},
		"1 to 64 letters":         {{Name: strings.Repeat("x", 65), Header: "X"}},
		"a place in the response": {{Name: "a"}},
		"one place":               {{Name: "a", Cookie: "X", Pattern: "/x"}},
		"as html or url":          {{Name: "a", Cookie: "X", Decode: "hex"}},
		"a JSONPath, such as":     {{Name: "a", Path: "$["}},
		"a regular expression (":  {{Name: "a", Pattern: "("}},
		"of at most 8192":         {{Name: "a", Header: "X", Pointer: "/x"}},
		"a header name":           {{Name: "a", Header: "X Y"}},
		"such as /user/token":     {{Name: "a", Pointer: "x"}},
		"each name once":          {{Name: "a", Header: "X"}, {Name: "a", Header: "Y"}},
		"provide: 65":             make([]load.Provide, 65),
	} {
		target := load.Target{Method: "GET", URL: "http://t/", Timeout: time.Second, Provide: provide}
		require.ErrorContains(t, target.Validate(), want)
	}
}

func TestValueNamesAreShortAndPlain(t *testing.T) {
	longest := strings.Repeat("a", load.MaxValueName)
	for name, want := range map[string]bool{
		"azAZ09_-": true, longest: true, longest + "a": false, "": false, "a.b": false, "a b": false, "größe": false,
	} {
		require.Equal(t, want, load.ValidValueName(name), name)
	}
}
