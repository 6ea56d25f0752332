package nodes

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
)

func TestOnlyAChangedProgramIsLinkedAgain(t *testing.T) {
	need.Compiler(t)
	user, err := os.UserCacheDir()
	require.NoError(t, err)
	toolchain, err := overlay.FindToolchain(t.Context(), ".")
	require.NoError(t, err)
	o, err := overlay.Prepare(toolchain, filepath.Join(user, "windtunnel"))
	require.NoError(t, err)
	module, cache := t.TempDir(), t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(module, "go.mod"), []byte("module a\n\ngo 1.25\n"), 0o600))
	build := func(text string) os.FileInfo {
		source := fmt.Appendf(nil, "package main\n\nfunc main() { print(%q) }\n", text)
		require.NoError(t, os.WriteFile(filepath.Join(module, "main.go"), source, 0o600))
		binary, err := (&Programs{Overlay: o, Folder: t.TempDir(), Cache: cache}).Build(t.Context(), module, ".")
		require.NoError(t, err)
		out, err := exec.CommandContext(t.Context(), binary).CombinedOutput()
		require.NoError(t, err)
		require.Equal(t, text, string(out))
		info, err := os.Stat(binary)
		require.NoError(t, err)
		return info
	}
	first := build("old")
	require.True(t, os.SameFile(first, build("old")))
	require.False(t, os.SameFile(first, build("new")), "a search that still runs keeps its binary")
}
