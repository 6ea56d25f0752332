package gotest

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/search/overlay"
)

func TestBinariesHaveTheNamesOfGoTestAndPathsOfTheirOwn(t *testing.T) {
	seen := map[string]bool{}
	for path, want := range map[string]string{
		"example.com/shop": "shop.test", "example.com/a/shop": "shop.test", "example.com/shop/v2": "shop.test",
		"example.com/shop/v1": "v1.test", "v2": "v2.test", "gopkg.in/yaml.v3": "yaml.v3.test",
	} {
		binary := Package{Path: path}.BinaryIn("build")
		require.Equal(t, want, strings.TrimSuffix(filepath.Base(binary), ".exe"))
		require.False(t, seen[binary], path)
		seen[binary] = true
	}
}

func TestDebugInfoIsLeftOutUnlessTheUserHasLinkerFlags(t *testing.T) {
	require.Equal(t, []string{"-ldflags=-w"}, NoDebugInfo(overlay.Toolchain{Flags: "-tags=a"}))
	require.Empty(t, NoDebugInfo(overlay.Toolchain{Flags: "'-ldflags=-X a.b=c'"}))
}
