package evidence

import (
	"crypto/sha256"
	"encoding/hex"
	"go/ast"
	"go/types"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/simlib/findings/settings"
)

// TestFilesIn returns a hash of the test files in a folder of a module, which ignores their white space, and the
// folder's path within the module. It returns the zero value if there are no test files.
func TestFilesIn(module, folder string) settings.TestFiles {
	relative, err := filepath.Rel(module, folder)
	if module == "" || err != nil || !filepath.IsLocal(relative) {
		return settings.TestFiles{}
	}
	var words []string
	entries, _ := os.ReadDir(folder) // What cannot be read counts as missing.
	for _, entry := range entries {
		if strings.HasSuffix(entry.Name(), "_test.go") {
			text, _ := os.ReadFile(filepath.Join(folder, entry.Name()))
			words = append(words, strings.Fields(string(text))...)
		}
	}
	if len(words) == 0 {
		return settings.TestFiles{}
	}
	hash := sha256.Sum256([]byte(strings.Join(words, " ")))
	return settings.TestFiles{Hash: hex.EncodeToString(hash[:8]), Folder: filepath.ToSlash(relative)}
}

// EnvironmentOf returns the arguments of os.Getenv and os.LookupEnv in some test files, as the source has them.
func EnvironmentOf(module string, files settings.TestFiles) (names []string) {
	for _, s := range parseTests(module, files.Folder).statements {
		for n := range ast.Preorder(s.node()) {
			call, ok := n.(*ast.CallExpr)
			if ok && len(call.Args) == 1 &&
				slices.Contains([]string{"os.Getenv", "os.LookupEnv"}, types.ExprString(call.Fun)) {
				names = append(names, types.ExprString(call.Args[0]))
			}
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(names)))
}
