package lines

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/simlib/frames"
)

func TestSourceThatHasChangedIsNotQuoted(t *testing.T) {
	file := filepath.Join(t.TempDir(), "a.go")
	require.NoError(t, os.WriteFile(file, []byte("\tadded()\n\tmu.Lock()\n"), 0o600))
	for number, want := range []string{"", "", "mu.Lock()", "", ""} {
		require.Equal(t, want, sourceOf(frames.Line{File: file, Number: number, Callee: "Lock"}), number)
	}
}
