package findings

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/sim/explore"
)

func TestANewFailureFileDoesNotOverwriteAnotherFile(t *testing.T) {
	folder := t.TempDir()
	path, ignore := filepath.Join(folder, "a.json"), filepath.Join(folder, ".gitignore")
	require.NoError(t, os.WriteFile(path, []byte("own"), 0o600))
	require.NoError(t, os.WriteFile(ignore, []byte("own"), 0o600))
	write := func(key string) string {
		outcome := explore.Outcome{Failure: &explore.Failure{Key: key}}
		written, err := WriteNew(path, explore.NewFile("a", "random", 1, outcome, explore.Choices{}))
		require.NoError(t, err)
		return filepath.Base(written)
	}
	require.Equal(t, []string{"a-2.json", "a-3.json", "a-2.json"}, []string{write("x"), write("y"), write("x")})
	require.NoError(t, GitignorePages(folder))
	for _, own := range []string{path, ignore} {
		text, _ := os.ReadFile(own)
		require.Equal(t, "own", string(text))
	}
}
