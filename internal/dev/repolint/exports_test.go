package repolint

import (
	"encoding/json"
	"go/ast"
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// Whatever a release exports must keep working, so only the supported packages may export more. Fields and the
// constants of a package's types are exempt, because messages and stored records have to grow. With -record, the test
// saves the exports for a new release.
func TestOnlySupportedPackagesGainExports(t *testing.T) {
	now := map[string][]string{} // by folder
	for _, s := range ours(t) {
		if s.public() && s.syntax.Name.Name != "main" {
			now[s.folder()] = append(now[s.folder()], exportedNames(s.syntax)...)
		}
	}
	if need.Record() != "" {
		data, err := json.MarshalIndent(now, "", " ")
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(filepath.Join(need.Record(), "exports.json"), append(data, '\n'), 0o644))
		return
	}
	data, err := os.ReadFile("testdata/released/" + latestRelease(t) + "/exports.json")
	require.NoError(t, err)
	var released map[string][]string
	require.NoError(t, json.Unmarshal(data, &released))
	supported, _ := listedPackages(t)
	for folder, names := range now {
		old, exists := released[folder]
		added := slices.DeleteFunc(names, func(name string) bool { return slices.Contains(old, name) })
		switch {
		case !exists:
			t.Errorf("%s is a new public package: move it below a folder named internal", folder)
		case len(added) > 0 && !matchesAny(supported, folder):
			t.Errorf("%s is for windtunnel's own use, and gains %v: unexport these names, or move them to an "+
				"internal package", folder, added)
		}
	}
}

// latestRelease returns the first commit that is a heading of the changelog.
func latestRelease(t *testing.T) string {
	changelog, err := os.ReadFile("CHANGELOG.md")
	require.NoError(t, err)
	return string(regexp.MustCompile(`(?m)^## ([0-9a-f]{8})$`).FindSubmatch(changelog)[1])
}

// exportedNames returns the exported declarations of a file. A method is named "Type.Method".
func exportedNames(file *ast.File) []string {
	var names []string
	add := func(prefix string, name *ast.Ident) {
		if name.IsExported() {
			names = append(names, prefix+name.Name)
		}
	}
	isConstant := false
	ast.Inspect(file, func(node ast.Node) bool {
		switch node := node.(type) {
		case *ast.File:
			return true
		case *ast.GenDecl:
			isConstant = node.Tok == token.CONST
			return true
		case *ast.TypeSpec:
			add("", node.Name)
		case *ast.ValueSpec:
			if of, isNamed := node.Type.(*ast.Ident); isConstant && isNamed && of.IsExported() {
				break
			}
			for _, name := range node.Names {
				add("", name)
			}
		case *ast.FuncDecl:
			if node.Recv == nil {
				add("", node.Name)
				break
			}
			receiver, _, _ := strings.Cut(strings.TrimPrefix(types.ExprString(node.Recv.List[0].Type), "*"), "[")
			if token.IsExported(receiver) {
				add(receiver+".", node.Name)
			}
		}
		return false
	})
	return names
}
