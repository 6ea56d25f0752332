package typesearch

import (
	"go/parser"
	"go/token"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/sim/explore"
)

func TestTheLibraryNeedsNoModule(t *testing.T) {
	files, err := libraryFiles("root")
	require.NoError(t, err)
	folders := map[string]bool{}
	for name, text := range files {
		folders[filepath.Dir(name)] = true
		file, err := parser.ParseFile(token.NewFileSet(), name, text, parser.ImportsOnly)
		require.NoError(t, err)
		for _, spec := range file.Imports {
			require.NotContains(t, spec.Path.Value, ".", "add it to library")
		}
	}
	require.Len(t, folders, len(library), "source.go in the root of the module must embed each one")
}

// Failure files have this key, so later versions must read it.
func TestAFileWithAStoredTestHasThisSuite(t *testing.T) {
	require.NotNil(t, SuiteOf(explore.File{Config: map[string]string{"type test v1": "package shop_test\n"}}))
	require.Nil(t, SuiteOf(explore.File{}))
}
