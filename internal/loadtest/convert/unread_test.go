package convert

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/text/encoding/unicode"

	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// inputs maps sample files to their converters. Each file has most fields of its format, including fields that are not
// converted. The tests check that no field is dropped silently: it must affect the job file, or a comment in the job
// file must name it.
var inputs = map[string]func(data []byte) (*File, error){
	"testdata/fields.openapi.yaml": func(data []byte) (*File, error) { return OpenAPI(data, "api.yaml", "") },
	"testdata/fields.swagger.yaml": func(data []byte) (*File, error) { return OpenAPI(data, "api.yaml", "") },
	"testdata/fields.postman.yaml": func(data []byte) (*File, error) { return Postman(data, "") },
}

// tree is a parsed input file that a test edits, with its converter.
type tree struct {
	root    *node
	convert func(data []byte) (*File, error)
}

func eachInput(t *testing.T, test func(t *testing.T, input tree)) {
	for name, convert := range inputs {
		t.Run(name, func(t *testing.T) {
			data, err := os.ReadFile(name)
			require.NoError(t, err)
			root, err := new(parser).parse(data, true)
			require.NoError(t, err)
			test(t, tree{root, convert})
		})
	}
}

// result converts the tree to a job file. If that fails, the text of the file is the error, as a comment.
func (in tree) result() *File {
	// The callback escapes nothing, and false leaves placeholders of numbers without quotes.
	file, err := in.convert([]byte(valueOf(in.root).json(func(text string) string { return text }, false)))
	if err != nil {
		return &File{Text: []byte("# " + err.Error())}
	}
	return file
}

func (n *node) walk(visit func(*node)) {
	visit(n)
	for _, child := range n.children {
		child.walk(visit)
	}
}

// isNamed reports whether the comments of a job file name the field n, or a field that contains n. Only fields that are
// expected in the comments count: their key or name contains "unused", or is among keys.
func isNamed(n *node, comments string, keys ...string) bool {
	for ; n.parent != nil; n = n.parent {
		for _, name := range []string{n.key, n.peekText("name"), n.peekText("key")} {
			expected := strings.Contains(name, "unused") || slices.Contains(keys, name)
			if expected && regexp.MustCompile(`\b`+regexp.QuoteMeta(name)+`\b`).MatchString(comments) {
				return true
			}
		}
		if isDisabled(n) && strings.Contains(comments, "disabled entries") {
			return true
		}
	}
	return false
}

// namedKeys are the keys of the input fields that are not converted, and are therefore expected in the comments.
var namedKeys = []string{
	"description", "summary", "version", "tags", "responses", "response", "callbacks", "flows", "_postman_id",
	"proxy", "strictSSL", "digest",
}

func TestEveryUnknownInputFieldIsNamedInAComment(t *testing.T) {
	eachInput(t, func(t *testing.T, input tree) {
		before := input.result()
		require.Contains(t, string(before.Text), "workflows:")
		input.root.walk(func(n *node) {
			if n.kind != kindObject || isNamed(n, comments(before), namedKeys...) {
				return
			}
			n.add("novel", &node{kind: kindString, scalar: "1"})
			after := string(input.result().Text)
			n.children, n.byKey = n.children[:len(n.children)-1], nil
			isAlternative := n.key == "content" && strings.Contains(after, "alternative content")
			isComponent := strings.Contains(after, "unused "+strings.Split(n.path(), ".")[0]) &&
				strings.Count(n.path(), ".") < 2
			if !strings.Contains(after, "novel") && !isAlternative && !isComponent {
				t.Errorf("a field in %q is dropped without a comment", n.path())
			}
		})
	})
}

func TestEveryInputValueAffectsTheJobFileOrIsNamedInAComment(t *testing.T) {
	eachInput(t, func(t *testing.T, input tree) {
		before := input.result()
		input.root.walk(func(n *node) {
			// By the specification, a path parameter is always required, and the name of a body means nothing.
			in := n.parent.peekText("in")
			if in == "path" && n.key == "required" || in == "body" && n.key == "name" {
				return
			}
			if !n.isScalar() || isNamed(n, comments(before), namedKeys...) {
				return
			}
			old := n.scalar
			defer func() { n.scalar = old }()
			changes := map[kind][]string{
				kindString: {"other"}, kindNumber: {"0", "77"}, kindBool: {"true", "false"},
			}
			for _, n.scalar = range changes[n.kind] {
				if string(input.result().Text) != string(before.Text) {
					return
				}
			}
			t.Errorf("%s changes neither the job nor a comment", n.path())
		})
	})
}

func TestFilesSavedOnWindowsAreRead(t *testing.T) {
	eachInput(t, func(t *testing.T, input tree) {
		text := "\ufeff\r\n" + valueOf(input.root).json(func(text string) string { return text }, false) + "\r\n"
		inUTF16, err := unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM).NewEncoder().String(text)
		require.NoError(t, err)
		for _, saved := range []string{text, inUTF16} {
			file, err := input.convert([]byte(saved))
			require.NoError(t, err)
			require.Equal(t, string(input.result().Text), string(file.Text))
		}
	})
}

func TestOutputIsDeterministic(t *testing.T) {
	eachInput(t, func(t *testing.T, input tree) {
		first := input.result()
		for range 20 {
			require.Equal(t, string(first.Text), string(input.result().Text))
		}
	})
}

// Any value may have any type in a file that was edited by hand.
func TestValuesOfAnotherTypeCauseNoPanic(t *testing.T) {
	need.Long(t)
	eachInput(t, func(t *testing.T, input tree) {
		input.root.walk(func(n *node) {
			old := *n
			for _, k := range []kind{kindString, kindList} {
				*n = node{kind: k, key: old.key, parent: old.parent}
				require.NotPanics(t, func() { input.result() }, "%s as %s", n.path(), k)
			}
			*n = old
		})
	})
}
