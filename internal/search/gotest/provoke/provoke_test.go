package provoke

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
	"github.com/windtunnel/windtunnel/internal/search/gotest"
	"github.com/windtunnel/windtunnel/internal/search/gotest/planner"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
	"github.com/windtunnel/windtunnel/internal/simlib/findings/settings"
)

// plannerFor returns the planner of aimed runs for a failure that needs a delay at a lock in a file. The failure was
// found on one machine, and the planner is made on another, which has Go and its module cache below /ci.
func plannerFor(t *testing.T, kind overlay.Kind, file string) Planner {
	t.Helper()
	aims, ok := AimsOf(gotest.Package{Library: "/go/src", ModuleCache: "/mod"}, overlay.Result{Delays: []overlay.Taken{{
		Delay: overlay.Delay{Goroutine: 1, Point: 1, Kind: kind},
		Stack: []overlay.Frame{{File: "/go/src/sync/mutex.go", Line: 1}, {File: file, Line: 7}},
	}}})
	require.True(t, ok)
	p, ok := NewPlanner(gotest.Package{Library: "/ci/go/src", ModuleCache: "/ci/mod"}, aims, settings.AtLines, nil)
	require.True(t, ok)
	return p
}

func TestLinesOfLibrariesAreFoundOnAnotherMachine(t *testing.T) {
	for _, file := range []string{"/mod/example.com/pool@v1.0.0/pool.go", "/go/src/net/http/server.go"} {
		want := [2]shm.Span{{File: shm.HashFile("/ci" + file), First: 7, Last: 7}}
		require.Equal(t, want, plannerFor(t, overlay.Yield, file).Plan(1).Targets[0].Spans, file)
	}
}

// Each key is the kind of delay that a failure needs. The delays of one aimed run add up to at most its value.
func TestAimedDelaysDoNotAddUpToATimeout(t *testing.T) {
	for needed, bound := range map[overlay.Kind]overlay.Kind{
		overlay.Yield: overlay.MaxStall, overlay.MaxStall + 1: planner.MaxBusyStall,
		overlay.MaxLongStall: overlay.MaxLongStall,
	} {
		p, longest := plannerFor(t, needed, "/mod/a@v1/a.go"), time.Duration(0)
		for seed := range uint64(200) {
			drawn := p.Plan(seed).Targets[0]
			require.GreaterOrEqual(t, overlay.Kind(drawn.Kind), needed)
			// Most is the maximum number of delays, and Stall the length of each.
			longest = max(longest, time.Duration(drawn.Most)*overlay.Kind(drawn.Kind).Stall())
		}
		require.Equal(t, bound.Stall(), longest)
	}
}
