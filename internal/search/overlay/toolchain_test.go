package overlay

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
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
