package overlay

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/gotool"
)

func TestTestsAreBuiltByTheOverlaysToolchainWithFullPaths(t *testing.T) {
	o := Overlay{Toolchain: Toolchain{Root: "goroot"}, File: "overlay.json"}
	command := o.BuildCommand(t.Context(), "shop", "./cart", "cart.test", "-race", "-tags=x")
	require.Equal(t, []string{
		filepath.Join("goroot", "bin", "go"), "test", "-c", "-vet=off", "-trimpath=false", "-overlay", "overlay.json",
		"-o", "cart.test", "-race", "-tags=x", "./cart",
	}, command.Args)
	require.Equal(t, "shop", command.Dir)
	require.Contains(t, command.Env, "GOTOOLCHAIN=local")
}

func TestAPatchedPackageThatDoesNotCompileBlamesTheToolchain(t *testing.T) {
	root := t.TempDir()
	file, err := gotool.WriteOverlay(map[string]string{filepath.Join(root, "src", "runtime", "a.go"): "b.go"}, root)
	require.NoError(t, err)
	o := Overlay{Toolchain: Toolchain{Root: root, Version: "go1.27.9"}, File: file}
	require.EqualError(t, o.CheckCompiles("# runtime\nb.go:1:2: write barrier prohibited\n"),
		"go1.27.9 is not supported: its package runtime does not compile with windtunnel's patches: "+
			"b.go:1:2: write barrier prohibited; set GOTOOLCHAIN="+gotool.Newest())
	require.NoError(t, o.CheckCompiles("# shop [shop.test]\na_test.go:1:2: undefined: x\n"))
	require.NoError(t, o.CheckCompiles("# runtime\ncompile: writing output: no space left on device\n"))
}
