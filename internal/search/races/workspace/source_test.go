package workspace

import (
	"io/fs"
	"maps"
	"os/exec"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel"
)

// The driver is the test program that windtunnel races builds from a checkout of windtunnel. The checkout must have the
// same source of the driver as the command has embedded.
func TestACheckoutIsRefusedOnlyIfTheDriverSourceHasChanged(t *testing.T) {
	built := fstest.MapFS{"go.mod": {}, "a/b/b.go": {}, "a/b/b_test.go": {}}
	// counts says whether an edit of the file counts as a change.
	for name, counts := range map[string]bool{
		"go.mod": true, "a/b/b.go": true, "a/b/new.go": true,
		"a/b/b_test.go": false, "a/b/.#b.go": false, "a/b/README.md": false, "a/a.go": false,
	} {
		now := maps.Clone(built)
		now[name] = &fstest.MapFile{Data: []byte("edited")}
		changed, err := changedFile(built, now)
		require.NoError(t, err)
		require.Equal(t, counts, changed != "", name)
	}
	require.NoError(t, checkSource("../../../.."))
	require.ErrorContains(t, checkSource(t.TempDir()), "run go install ./cmd/windtunnel")
}

func TestTheCommandEmbedsEveryPackageOfTheDriver(t *testing.T) {
	listed, err := exec.Command("go", "list", "-deps", module+"/"+driverFolder).Output()
	require.NoError(t, err)
	require.Contains(t, string(listed), module+"/sim/cluster")
	for path := range strings.FieldsSeq(string(listed)) {
		if folder, own := strings.CutPrefix(path, module+"/"); own {
			if files, _ := fs.Glob(windtunnel.DriverSource(), folder+"/*.go"); len(files) == 0 {
				t.Errorf("add %s/*.go to source.go in the root of the module", folder)
			}
		}
	}
}
