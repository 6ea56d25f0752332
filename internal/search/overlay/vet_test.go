//go:build long

package overlay

import (
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/tools/go/analysis"
	"golang.org/x/tools/go/analysis/checker"
	"golang.org/x/tools/go/analysis/passes/unsafeptr"
	"golang.org/x/tools/go/analysis/suite/vet"
	"golang.org/x/tools/go/packages"
)

// The folder _std has the files that the overlay adds to the standard library. go vet ignores that folder, so this test
// runs vet's analyzers on the patched library. It compiles nothing.
func TestOverlayPassesVet(t *testing.T) {
	toolchain, err := FindToolchain(t.Context(), ".")
	require.NoError(t, err)
	toolchain, err = toolchain.outsideModuleCache(t.TempDir())
	require.NoError(t, err)
	t.Setenv("PATH", filepath.Join(toolchain.Root, "bin"))
	t.Setenv("GOROOT", toolchain.Root)
	t.Setenv("GOTOOLCHAIN", "local")
	library := filepath.Join(toolchain.Root, "src")
	// As in go vet, the standard library may convert numbers to pointers.
	analyzers := slices.DeleteFunc(slices.Clone(vet.Suite), func(a *analysis.Analyzer) bool {
		return a == unsafeptr.Analyzer
	})
	for _, platform := range []string{"linux/amd64", "linux/arm64", "darwin/arm64", "windows/amd64"} {
		t.Run(platform, func(t *testing.T) {
			goos, arch, _ := strings.Cut(platform, "/")
			files, err := patched(os.DirFS(library), release(toolchain.Version), overlayFolders(goos, false))
			require.NoError(t, err)
			replaced := map[string][]byte{}
			var changed []string
			for name, text := range files {
				replaced[filepath.Join(library, name)] = text
				changed = append(changed, path.Dir(name))
			}
			loaded, err := packages.Load(&packages.Config{
				Context: t.Context(), Dir: library, Mode: packages.LoadAllSyntax, Overlay: replaced,
				Env: append(os.Environ(), "GOOS="+goos, "GOARCH="+arch, "CGO_ENABLED=0"),
			}, changed...)
			require.NoError(t, err)
			require.Zero(t, packages.PrintErrors(loaded), "errors")
			graph, err := checker.Analyze(analyzers, loaded, nil)
			require.NoError(t, err)
			for _, action := range graph.Roots {
				require.NoError(t, action.Err)
				for _, finding := range action.Diagnostics {
					place := action.Package.Fset.Position(finding.Pos)
					// Analyzers read assembly files without their patches.
					if replaced[place.Filename] != nil && strings.HasSuffix(place.Filename, ".go") {
						t.Errorf("%s: %s", strings.TrimPrefix(place.String(), library+"/"), finding.Message)
					}
				}
			}
		})
	}
}
