package yamlfile_test

import (
	"encoding/binary"
	"errors"
	"fmt"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/yamlfile"
	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// show formats a node as one line: texts in quotes, {key: value}, [item].
func show(t *testing.T, n yamlfile.Node) string {
	t.Helper()
	if text, ok := n.Text(); ok {
		return fmt.Sprintf("%q", text)
	}
	var parts []string
	if items, ok := n.Items(); ok {
		for _, item := range items {
			parts = append(parts, show(t, item))
		}
		return "[" + strings.Join(parts, " ") + "]"
	}
	pairs, err := n.Pairs()
	require.NoError(t, err)
	for _, p := range pairs {
		parts = append(parts, p.Key+":"+show(t, p.Value))
	}
	return "{" + strings.Join(parts, " ") + "}"
}

func encodeUTF16(text string, order binary.AppendByteOrder) string {
	var out []byte
	for _, unit := range utf16.Encode([]rune(text)) {
		out = order.AppendUint16(out, unit)
	}
	return string(out)
}

func TestCommonEncodingsAndLayoutsParseAlike(t *testing.T) {
	const text = "a: grün 😀\nb: [x, y]\n"
	const want = `{a:"grün 😀" b:["x" "y"]}`
	for name, file := range map[string]string{
		"as it is":                 text,
		"byte order mark":          "\ufeff" + text,
		"UTF-16, little endian":    encodeUTF16("\ufeff"+text, binary.LittleEndian),
		"UTF-16, big endian":       encodeUTF16("\ufeff"+text, binary.BigEndian),
		"UTF-16 without a mark":    encodeUTF16(text, binary.LittleEndian),
		"UTF-16 BE without a mark": encodeUTF16(text, binary.BigEndian),
		"CRLF":                     strings.ReplaceAll(text, "\n", "\r\n"),
		"CR":                       strings.ReplaceAll(text, "\n", "\r"),
		"no last line end":         strings.TrimSpace(text),
		"document marks":           "---\n" + text + "...\n",
		"an empty document after":  text + "---\n",
		"an empty document before": "---\n---\n" + text,
		"version 1.2":              "# x\n%YAML 1.2\n---\n" + text,
		"version 1.1 with a mark":  "\ufeff%YAML 1.1\r\n---\r\n" + text,
		"tabs between and after":   "a:\tgrün 😀\t\nb:\t[x,\ty]\t# c\n",
		"JSON":                     "{\n\t\"a\": \"gr\\u00fcn \\ud83d\\ude00\",\n\t\"b\": [\"x\", \"y\"]\n}\n",
		"aliases":                  "a: grün 😀\nb: [&x x, y]\nc: *x\n",
		"anchor and alias":         "b: &b [x, y]\na: grün 😀\n",
		"quotes":                   "'a': \"grün \\U0001F600\"\n\"b\": ['x', \"y\"]\n",
		"more indentation":         "  a: grün 😀\n  b:\n  - x\n  - y\n",
		"comments and blanks":      "\n# c\n\na: grün 😀 # d\n\n\nb: [x, y]\n#\n",
	} {
		root, err := yamlfile.Parse("f", []byte(file))
		require.NoError(t, err, name)
		got := strings.TrimSuffix(show(t, root), ` c:"x"}`)
		if name == "aliases" {
			got += "}"
		}
		if name == "anchor and alias" {
			require.Equal(t, `{b:["x" "y"] a:"grün 😀"}`, got)
			continue
		}
		require.Equal(t, want, got, name)
	}
}

func TestTextStaysAsItWasTyped(t *testing.T) {
	for _, text := range []string{
		"0123456", "12.50", "1_000", "0x1F", "12345678901234567890123", "0.10000000000000000001", ".inf", "1e3",
		"yes", "No", "TRUE", "null", "~", "2026-01-02", "2026-01-02T03:04:05Z", "12:30:45", "+1", "0o17", "=",
		"${login.token}", "a\u0085b", "a\u2028b", "a\u2029b", "100 %", "C:\\x\\n",
	} {
		for _, file := range []string{"a: " + text, "a:\n  " + text + "\n", "a: '" + text + "'\n"} {
			root, err := yamlfile.Parse("f", []byte(file))
			require.NoError(t, err, file)
			require.Equal(t, fmt.Sprintf("{a:%q}", text), show(t, root))
		}
	}
}

func TestMergeKeysAddOnlyMissingKeys(t *testing.T) {
	for file, want := range map[string]string{
		"a: &a {x: 1, y: 2}\nb: {<<: *a, y: 3}\n":               `{a:{x:"1" y:"2"} b:{y:"3" x:"1"}}`,
		"a: &a {x: 1}\nb: &b {x: 2, y: 2}\nc: {<<: [*a, *b]}\n": `{a:{x:"1"} b:{x:"2" y:"2"} c:{x:"1" y:"2"}}`,
		"a: &a {x: 1}\nb: &b {<<: *a, y: 2}\nc:\n  <<: *b\n":    `{a:{x:"1"} b:{y:"2" x:"1"} c:{y:"2" x:"1"}}`,
		"a: &a {x: 1}\nb: &b {y: 2}\nc:\n  <<: *a\n  <<: *b\n":  `{a:{x:"1"} b:{y:"2"} c:{x:"1" y:"2"}}`,
		"a: {'<<': x}\n": `{a:{<<:"x"}}`,
	} {
		root, err := yamlfile.Parse("f", []byte(file))
		require.NoError(t, err, file)
		require.Equal(t, want, show(t, root), file)
	}
}

func TestWhatYAMLForbidsIsExplained(t *testing.T) {
	for file, want := range map[string]string{
		"a:\n\tb: 1\n":                         "f:2:1: a tab indents this line: YAML allows only spaces there",
		"a:\n  - b: 1\n\t  c: 2":               "f:3:1: a tab indents this line: YAML allows only spaces there",
		"a: @x\n":                              "f:1:4: a value cannot start with @: put it in quotes",
		"a: `x`\n":                             "f:1:4: a value cannot start with `: put it in quotes",
		"{\"x\": 1,\n// b: c\n\"a\": \"b\"}\n": "f:2:1: a comment starts with # in YAML, and JSON has none",
		"```yaml\na: 1\n```\n":                 "f:1:1: a line of Markdown: remove it",
		"a: %x\n":                              "f:1:4: a value cannot start with %: put it in quotes",
		"a: b: c\n": `f:1:5: a colon is not allowed here: put a value that has ": " in it in quotes, or check how ` +
			"this line and the one before it are indented",
		"a\nb: 1\n": `f:2:2: a colon is not allowed here: put a value that has ": " in it in quotes, or check how ` +
			"this line and the one before it are indented",
		"a:\n  b: 1\n c: 2\n": "f:3:2: not a key that lines up with those before it: check how this line is " +
			"indented, and the quotes of the value before it",
		"a: \"x\" y\n": "f:1:8: not a key that lines up with those before it: check how this line is " +
			"indented, and the quotes of the value before it",
		"a: [1, 2\nb: 3\n": "f:2:2: the [ of line 1 is not closed before this: close it, and put a value that " +
			"has one of , [ ] { } in it in quotes",
		"a: {b: ${c.d}}\n": "f:1:9: the { of line 1 is not closed before this: close it, and put a value that " +
			"has one of , [ ] { } in it in quotes",
		"a: \"x\nb: 3\n": "f:1:4: the quote that starts here is not closed",
		"a: 'x\nb: 3\n":  "f:1:4: the quote that starts here is not closed",
		`a: "\d"` + "\n": `f:1:5: in double quotes a backslash starts an escape: write \\, or ` +
			`use single quotes`,
		"a: 1\nb\n": "f:2:1: a key without a colon: write key: value",
		"a: */*\n": "f:1:4: no anchor of this name stands before it: put a text that " +
			"starts with * or & in quotes",
		"a: *x\n": "f:1:4: no anchor of this name stands before it: put a text that " +
			"starts with * or & in quotes",
		"%YAML 2.0\n---\na: 1\n": "f:1:1: %YAML must be 1.2 or 1.1",
		"a: 1\n---\nb: 1\n":      "f:3:1: a second document: a file has one",
		"a: caf\xe9\n": `f:1:7: the file is not in UTF-8 (in Windows-1252 this character ` +
			`would be 'é'): save it as UTF-8`,
		"a: 1\nb: 5 \x80\n": `f:2:6: the file is not in UTF-8 (in Windows-1252 this character ` +
			`would be '€'): save it as UTF-8`,
		"a: x\r\nb: \x1b[0m\r\n": `f:2:4: the character U+001B is not allowed in YAML: write "\x1B" in ` +
			`double quotes, or remove it`,
		"a\x00\x00\x00:\x00\x00\x00": "f: not a text in UTF-8 or UTF-16: save the file as UTF-8",
		strings.Repeat("[", 100_000): "f:1:65: lists and mappings stand in each other more than 64 deep",
	} {
		_, err := yamlfile.Parse("f", []byte(file))
		assert.EqualError(t, err, want, "%.100s", file)
		var mistake *yamlfile.Error
		require.True(t, errors.As(err, &mistake))
	}
}

func TestInvalidKeysAreExplained(t *testing.T) {
	// Each of 40 mappings merges the previous one twice.
	bomb := "a0: &a0 {x: 1}\n"
	for i := range 40 {
		bomb += fmt.Sprintf("a%d: &a%d {<<: [*a%d, *a%d]}\n", i+1, i+1, i, i)
	}
	for file, want := range map[string]string{
		"a: 1\nb: 1\na: 2\n":        "f:3:1: a: duplicate key, first in line 1",
		"{x: 1,\n// b\n\"a\": 1}\n": "f:2:1: a comment starts with # in YAML, and JSON has none",
		"{a: b}: 1\n":               "f:1:1: a key must be a text; put a value that starts with { or [ in quotes",
		"b: 1\n<<: x\n":             "f:2:5: <<: must be the alias of a mapping, like *common, or a list of them",
		"a: &a\n  <<: *a\n":         "f:1:4: <<: merged into itself",
		bomb:                        "f:1:5: <<: merge keys bring in more than 100000 keys",
		"a: 1\na\u00a0: 2\na: 3\n":  "f:3:1: a: duplicate key, first in line 1",
	} {
		root, err := yamlfile.Parse("f", []byte(file))
		require.NoError(t, err, file)
		_, err = root.Pairs()
		for pairs, _ := root.Pairs(); err == nil && len(pairs) > 0; pairs = pairs[1:] {
			_, err = pairs[0].Value.Pairs()
		}
		assert.EqualError(t, err, want, "%.100s", file)
	}
}

func TestCharactersThatLookLikeOthersAreNamed(t *testing.T) {
	root, err := yamlfile.Parse("f", []byte("# x\na:\u00a01\n"))
	require.NoError(t, err)
	require.EqualError(t, root.Errorf("", "must have keys"),
		"f:2:1: must have keys; line 2 has a no-break space (U+00A0), which may be meant as a space")
}

func TestAFileThatIsTooLongIsRefusedAtOnce(t *testing.T) {
	const want = "f: longer than 4 MiB, the most that is read"
	_, err := yamlfile.Parse("f", []byte(strings.Repeat("a", yamlfile.MaxBytes+1)))
	require.EqualError(t, err, want)
	name, data, err := yamlfile.Read("-", strings.NewReader(strings.Repeat("a", 20<<20)))
	require.NoError(t, err)
	require.Equal(t, "standard input", name)
	_, err = yamlfile.Parse("f", data)
	require.EqualError(t, err, want)
}

func FuzzParse(f *testing.F) {
	need.AddSeeds(f,
		"a: &x {b: *x}\n<<: *x\n",
		"%YAML 1.2\n---\n{\"a\": \"\\ud83d\\ude00\"}\n",
		"\xff\xfea\x00:\x00",
	)
	f.Fuzz(func(t *testing.T, file string) {
		root, err := yamlfile.Parse("f", []byte(file))
		var mistake *yamlfile.Error
		if err != nil && !errors.As(err, &mistake) {
			t.Fatalf("not an *Error: %v", err)
		}
		if err == nil && root.IsMapping() {
			_, _ = root.Pairs()
		}
	})
}
