package opslib

import (
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// The library is package sim/ops with the packages that it imports. It must not need any other module, so that it can
// be built within any user's module.
func TestTheLibraryNeedsNoModule(t *testing.T) {
	files, err := libraryFiles("root")
	require.NoError(t, err)
	folders := map[string]bool{}
	for name, text := range files {
		folders[filepath.Dir(name)] = true
		file, err := parser.ParseFile(token.NewFileSet(), name, text, parser.ImportsOnly)
		require.NoError(t, err)
		for _, spec := range file.Imports {
			require.NotContains(t, spec.Path.Value, ".", "add the imported package to the variable library")
		}
	}
	require.Len(t, folders, len(library), "source.go in the root of the module must embed each folder of the library")
}

// A draft is a test file with a build constraint that keeps plain go test from building it; see AsDraft.
func TestBuildConstraintIsRemovedOnlyFromDraftTestFiles(t *testing.T) {
	folder, draft := t.TempDir(), string(AsDraft([]byte("package a\n")))
	files := map[string]string{"a_test.go": draft, "a.go": draft, "off_test.go": "//go:build ignore\n\npackage a\n"}
	for name, text := range files {
		require.NoError(t, os.WriteFile(filepath.Join(folder, name), []byte(text), 0o600))
	}
	_, rest, _ := strings.Cut(draft, "\n")
	for goVersion, line := range map[string]string{"1.26.0": "\n", "1.16": "//go:build go1.21\n"} {
		drafts, err := Drafts(folder, []string{"a.go", "a_test.go", "off_test.go"}, goVersion)
		require.NoError(t, err)
		require.Equal(t, map[string][]byte{filepath.Join(folder, "a_test.go"): []byte(line + rest)}, drafts)
	}
}
