package repolint

import (
	"go/ast"
	"go/parser"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"
)

// os.RemoveAll and rm -r descend into mount points, and a test's TMPDIR may have the user's files mounted in it. So
// only package scratch may delete a directory tree.
func TestTreesAreDeletedOnlyByPackageScratch(t *testing.T) {
	for _, s := range moduleSources(t) {
		// The script in curl.go is for the user to run, and its folder has only the output of curl.
		if s.test || s.isStdOverlay() || s.name == "internal/search/races/journey/curl.go" {
			continue
		}
		for n := range ast.Preorder(s.syntax) {
			if deletesTree(n) {
				t.Errorf("%s:%d: delete a tree with internal/base/scratch", s.name, s.line(n.Pos()))
			}
		}
	}
}

var recursiveRm = regexp.MustCompile(`\brm( +-\w+)* +(-[a-z]*[rR]|--recursive)|^"-(rf|fr)"$`)

func deletesTree(n ast.Node) bool {
	switch n := n.(type) {
	case *ast.SelectorExpr:
		return n.Sel.Name == "RemoveAll"
	case *ast.BasicLit:
		return recursiveRm.MatchString(n.Value)
	}
	return false
}

func TestDeletionsOfTreesAreRecognized(t *testing.T) {
	for text, want := range map[string]bool{
		`os.RemoveAll`: true, `f.root.RemoveAll`: true, `"read x; rm -rf $0"`: true, `"rm -f -R x"`: true,
		`"-rf"`: true, `scratch.Remove`: false, `"rm -f x"`: false, `"confirm -r"`: false,
	} {
		expression, err := parser.ParseExpr(text)
		require.NoError(t, err)
		require.Equal(t, want, deletesTree(expression), text)
	}
}
