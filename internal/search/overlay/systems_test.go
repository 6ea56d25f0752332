package overlay

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/gotool"
	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// The test links a binary, because only the linker checks the symbols that the patched packages share by go:linkname,
// and the stack limits of nosplit functions.
func TestATestLinksForEachSystemAndRelease(t *testing.T) {
	need.Full(t)
	folder := t.TempDir()
	const test = `package p; import ("net"; _ "os/signal"; "testing"); func Test(*testing.T) { net.Dial("tcp", "") }`
	require.NoError(t, os.WriteFile(filepath.Join(folder, "p_test.go"), []byte(test), 0o600))
	for _, platform := range []string{"darwin_arm64", "darwin_amd64", "windows_amd64", "windows_arm64"} {
		for _, release := range gotool.Releases() {
			t.Run(platform+"/"+release, func(t *testing.T) {
				goos, arch, _ := strings.Cut(platform, "_")
				t.Setenv("GOOS", goos)
				t.Setenv("GOARCH", arch)
				t.Setenv("GOTOOLCHAIN", release)
				toolchain, err := FindToolchain(t.Context(), folder)
				require.NoError(t, err)
				require.Equal(t, release, toolchain.Version)
				o, err := Prepare(toolchain, t.TempDir())
				require.NoError(t, err)
				require.NoError(t, o.Build(t.Context(), folder, "p_test.go", filepath.Join(folder, "p.test")))
			})
		}
	}
}
