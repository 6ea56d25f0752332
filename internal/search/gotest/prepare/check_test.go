package prepare

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/gotool"
	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/internal/process/portable"
)

// The self-check builds a program with the overlay, and compares its runs with their known results.
func TestTheSelfCheckPasses(t *testing.T) {
	need.Compiler(t)
	o, err := Overlay(t.Context(), ".")
	require.NoError(t, err)
	require.NoError(t, check(t.Context(), o))
}

func TestTheSelfCheckPassesWithEachRelease(t *testing.T) {
	need.Full(t)
	for _, release := range gotool.Releases() {
		t.Setenv("GOTOOLCHAIN", release)
		o, err := Overlay(t.Context(), t.TempDir())
		require.NoError(t, err)
		require.Equal(t, release, o.Toolchain.Version)
		require.NoError(t, check(t.Context(), o), release)
	}
}

func TestTheSelfCheckNoticesABrokenScheduler(t *testing.T) {
	need.Full(t)
	o, err := Overlay(t.Context(), ".")
	require.NoError(t, err)
	files, err := gotool.ReadOverlay(o.File, ".")
	require.NoError(t, err)
	folder, queue := t.TempDir(), filepath.Join(o.Toolchain.Root, "src", "runtime", "windtunnel_queue.go")
	text, err := os.ReadFile(files[queue])
	require.NoError(t, err)
	files[queue] = filepath.Join(folder, "queue.go")
	const pick = "first := queue.at(slot)"
	require.Contains(t, string(text), pick, "the scheduler has changed: break it in another way")
	lastFirst := strings.Replace(string(text), pick,
		"for s := range queue.used { if !allDelayed && queue.at(s) != nil { slot = s } }; "+pick, 1)
	require.NoError(t, os.WriteFile(files[queue], []byte(lastFirst), 0o600))
	o.File, err = gotool.WriteOverlay(files, folder)
	require.NoError(t, err)

	err = checkOnce(t.Context(), o)
	require.ErrorContains(t, err, `seed 0 gives "order cccbbbaaa`)
	require.True(t, portable.Refused(err), "the user must be told how to run in a container")
	require.NoFileExists(t, filepath.Join(folder, "checked-"+o.Toolchain.Arch))
}
