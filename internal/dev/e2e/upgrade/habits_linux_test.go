package upgrade

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// changedHabits lists the searches of the habits module whose outcome differs from the previous release on purpose,
// with their present exit code and the reason. Empty it after each release.
var changedHabits = map[string]struct {
	code   int
	reason string
}{}

// outcome is what a script learns from a search.
type outcome struct {
	Code     int
	Statuses map[string]string // by test
	Keys     []string
}

// habitsModule returns the folder of a sample module whose tests do things that ordinary tests commonly do.
func habitsModule() string { return filepath.Join(root, "cmd", "windtunnel", "testdata", "habits") }

// searchHabits searches a new copy of the habits module with the given version of windtunnel.
func searchHabits(t *testing.T, version, args string) outcome {
	p := project{t, t.TempDir(), commandOf(t, version)}
	p.copy(habitsModule(), ".")
	code, out := p.windtunnel("test --json --seeds 40" + fixedFlags + " " + args)
	o := outcome{Code: code, Statuses: map[string]string{}}
	for text := range strings.Lines(out) {
		var line struct{ Type, Test, Status, Key string }
		require.NoError(t, json.Unmarshal([]byte(text), &line))
		if line.Type == "test" {
			o.Statuses[line.Test] = line.Status
		} else if line.Key != "" {
			o.Keys = append(o.Keys, fmt.Sprint(line.Test, ": ", line.Key))
		}
	}
	slices.Sort(o.Keys)
	require.Equal(t, code == exitcode.Failed, len(o.Keys) > 0, "a search fails exactly if it prints failure keys")
	return o
}

// Each package of the module is one search. Add a package for each bug of windtunnel that ordinary tests have hit.
func TestCommonTestPatternsKeepTheirVerdicts(t *testing.T) {
	need.Nightly(t)
	need.CC(t)
	searches := []string{"-- ./saves", "./saves -no-such1"}
	entries, err := os.ReadDir(habitsModule())
	require.NoError(t, err)
	for _, entry := range entries {
		if entry.IsDir() {
			searches = append(searches, "./"+entry.Name())
		}
	}
	for _, args := range searches {
		t.Run(strings.ReplaceAll(args, "./", ""), func(t *testing.T) {
			now := searchHabits(t, current, "--parallel 1 "+args)
			before := searchHabits(t, previous, "--parallel 1 "+args)
			if change, isListed := changedHabits[args]; isListed {
				require.NotEqual(t, before, now, "this reason no longer applies: %s", change.reason)
				require.Equal(t, change.code, now.Code)
				for test, status := range now.Statuses {
					require.True(t, now.Code != exitcode.OK || status == "searched", "%s is %s", test, status)
				}
			} else {
				require.Equal(t, before, now, "it differs from %s: fix that, or list it in changedHabits", previous)
			}
			t.Run("other ways to run", func(t *testing.T) {
				need.Full(t)
				require.Equal(t, now, searchHabits(t, current, "--parallel 3 "+args), "with several processes")
				t.Setenv("WINDTUNNEL_RUN_SERVER", "off")
				require.Equal(t, now, searchHabits(t, current, "--parallel 1 "+args), "without the run server")
			})
		})
	}
}
