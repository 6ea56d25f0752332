package repolint

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/tools/go/packages"

	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// A type check from source finds what a build for another platform would, without compiling all dependencies.
func TestOtherPlatformsHaveNoTypeErrors(t *testing.T) {
	need.Nightly(t)
	for system, arch := range map[string]string{"darwin": "arm64", "windows": "amd64"} {
		t.Run(system, func(t *testing.T) {
			loaded, err := packages.Load(&packages.Config{
				Context: t.Context(),
				Tests:   true,
				Mode:    packages.NeedName | packages.NeedImports | packages.NeedDeps | packages.NeedTypes,
				Env:     append(os.Environ(), "GOOS="+system, "GOARCH="+arch, "CGO_ENABLED=0"),
			}, "./...")
			require.NoError(t, err)
			require.NotEmpty(t, loaded)
			require.Zero(t, packages.PrintErrors(loaded), "errors")
		})
	}
}
