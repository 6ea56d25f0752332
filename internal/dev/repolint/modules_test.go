package repolint

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// The two packages have the same code, so the tests of sim/assert cover both.
func TestTheAssertionModuleHasTheCodeOfSimAssert(t *testing.T) {
	original, err := os.ReadFile("assert/assert.go")
	require.NoError(t, err)
	copied, err := os.ReadFile("sim/assert/assert.go")
	require.NoError(t, err)
	require.Equal(t, string(original), string(copied), "change both files alike")
}

// If go.mod had a replace directive, go install would refuse the command. If it required our other module, a user's
// replace directive for the main module would not be enough.
func TestTheModulesStandAlone(t *testing.T) {
	main, err := os.ReadFile("go.mod")
	require.NoError(t, err)
	require.NotContains(t, string(main), "replace")
	require.NotContains(t, string(main), module+"/")
	assertions, err := os.ReadFile("assert/go.mod")
	require.NoError(t, err)
	require.NotRegexp(t, `(?m)^require`, string(assertions))
}

func TestLibrariesForTestsDoNotLinkTheGoTools(t *testing.T) {
	linked, err := exec.Command("go", "list", "-deps", "./sim/simtest", "./sim/cluster", "./sim/ops").Output()
	require.NoError(t, err)
	require.NotContains(t, string(linked), "golang.org/x/tools", "each user's go.mod would require it")
}

// A new user waits until two programs are compiled: the demo, and scenarios/internal/player, which the demo builds.
func TestTheDemoLinksNoLargeLibrary(t *testing.T) {
	const foreign = `{{if and .Module (not .Module.Main)}}{{.ImportPath}}{{end}}`
	linked, err := exec.Command("go", "list", "-deps", "-f", foreign,
		"./cmd/demo", "./scenarios/internal/player").Output()
	require.NoError(t, err)
	require.NotEmpty(t, linked)
	small := []string{
		"github.com/anishathalye/porcupine", "github.com/theory/jsonpath/...", "golang.org/x/text/...",
		"golang.org/x/tools/txtar", "google.golang.org/protobuf/encoding/protowire",
		"google.golang.org/protobuf/internal/errors", "google.golang.org/protobuf/internal/detrand",
	}
	for name := range strings.FieldsSeq(string(linked)) {
		if !matchesAny(small, name) {
			t.Errorf("the demo links %s: keep it out of scenarios, and of the packages that they import", name)
		}
	}
}
