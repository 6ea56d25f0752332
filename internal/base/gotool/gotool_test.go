package gotool

import (
	"errors"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestBuildOverridesOnlyWhatIsSet(t *testing.T) {
	require.Empty(t, Build{}.Flags())
	require.Equal(t, []string{"-tags=a,b", "-race"}, Build{Tags: "a,b", Race: true}.Flags())
}

func TestDefaultsAreReadAsByTheGoCommand(t *testing.T) {
	d := Defaults(`-tags=a  --tags=b '-gcflags=all=-N -race' "-ldflags=-X 'a=b c'" -trimpath -cover=false`)
	require.Equal(t, "b", d.Value("tags"))
	require.Equal(t, "-X 'a=b c'", d.Value("ldflags"))
	require.True(t, d.Enabled("trimpath"))
	require.False(t, d.Enabled("race"))
	require.False(t, d.Enabled("cover"))
	require.Equal(t, Defaults(`'-gcflags=all=-N -race' -trimpath`), d.Without("tags", "ldflags", "cover"))
}

func TestRelativePathsStartAtTheUsersFolder(t *testing.T) {
	folder := filepath.Join(t.TempDir(), "ann's shop")
	d := Defaults("-modfile=test.mod -pgo=off").Absolute(folder)
	require.Equal(t, filepath.Join(folder, "test.mod"), d.Value("modfile"))
	require.Equal(t, "off", d.Value("pgo"))

	file, err := WriteOverlay(map[string]string{"a.go": "b.go", "gone.go": ""}, t.TempDir())
	require.NoError(t, err)
	replace, err := ReadOverlay(file, folder)
	require.NoError(t, err)
	require.Equal(t, map[string]string{
		filepath.Join(folder, "a.go"): filepath.Join(folder, "b.go"), filepath.Join(folder, "gone.go"): "",
	}, replace)
}

func TestUnbuildableFileFailsWithTheRemedy(t *testing.T) {
	positions := token.NewFileSet()
	text := Unbuildable([]byte("package a // valid"), errors.New("new syntax"))
	file, err := parser.ParseFile(positions, "a.go", text, 0)
	require.NoError(t, err)
	_, err = new(types.Config).Check("a", positions, []*ast.File{file}, nil)
	require.ErrorContains(t, err, "cannot instrument this file (new syntax): run go install")
}
