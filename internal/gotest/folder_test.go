package gotest

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestFilesThatTestsWriteAreNoticed(t *testing.T) {
	p := Package{Folder: t.TempDir()}
	kept := filepath.Join(p.Folder, "testdata", "kept.txt")
	require.NoError(t, os.Mkdir(filepath.Dir(kept), 0o700))
	require.NoError(t, os.WriteFile(kept, []byte("a"), 0o600))
	before := p.Files()
	require.NoError(t, os.Mkdir(filepath.Join(p.Folder, ".git"), 0o700))
	require.NoError(t, os.WriteFile(filepath.Join(p.Folder, ".git", "index"), nil, 0o600))
	require.Empty(t, p.Written(before))
	require.NoError(t, os.WriteFile(kept, []byte("ab"), 0o600))
	require.Equal(t, filepath.Join("testdata", "kept.txt"), p.Written(before))
	require.NoError(t, os.WriteFile(kept, []byte("a"), 0o600))
	require.NoError(t, os.WriteFile(filepath.Join(p.Folder, "new"), nil, 0o600))
	require.NotEmpty(t, p.Written(before))
}

func TestFailuresGoWhereTheGoCommandDoesNotLook(t *testing.T) {
	for _, folder := range []string{".failures", "./_failures/", "testdata/windtunnel", "a/.b"} {
		require.NoError(t, CheckFailures(folder))
	}
	for _, folder := range []string{".", "failures", "./failures", "../.failures", "/tmp/.failures", "testdata/../a"} {
		require.ErrorContains(t, CheckFailures(folder), "that the go command ignores", folder)
	}
}
