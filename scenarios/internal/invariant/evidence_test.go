package invariant

import (
	"errors"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/trace"
)

func TestAFailureShowsTheLastEntriesOfTheStreamThatItNames(t *testing.T) {
	e := evidence{world: sim.NewWorld(sim.Config{Keep: trace.All})}
	named, other := stats.Stream{Job: "j1", Workflow: "a"}, stats.Stream{Job: "j1", Workflow: "b"}
	for n := range uint64(20) {
		for _, s := range []stats.Stream{named, other} {
			e.add(check.Observation{Node: "g1", Event: fact.Applied{Stream: s, N: n + 1, Delta: stats.Counts{OK: 7}}})
		}
	}
	miscounted := fmt.Errorf("%v is miscounted", named)
	require.Same(t, miscounted, e.attach(NoPushUnderReject, miscounted, check.Observation{}), "its causes say more")
	failure, is := errors.AsType[*check.Earlier](e.attach(Conservation, miscounted, check.Observation{}))
	require.True(t, is)
	require.Len(t, failure.Causes, maxExhibits)
	for i, shown := range failure.Causes {
		require.Regexp(t, fmt.Sprintf(`/a/.* entry %d .*ok 7`, 21-maxExhibits+i), shown.Text)
	}
	unrelated := errors.New("job j2 is late")
	require.Same(t, unrelated, e.attach(Conservation, unrelated, check.Observation{}))
}
