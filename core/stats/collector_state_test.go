package stats

import (
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/windtunnel/windtunnel/core/wire"
	_ "github.com/windtunnel/windtunnel/internal/dev/rapidseed"
)

// restore is an action of the property test that compares a Collector with a model. It replaces the Collector with a
// new Collector that is restored from the stored state.
func (m *model) restore(t *rapid.T) {
	state := m.underTest.State()
	restored, err := RestoreCollector("job", m.config, state)
	require.NoError(t, err)
	require.Equal(t, state, restored.State(), "what is restored is stored in the same bytes")
	m.underTest = restored
}

func TestRestoreCollectorRefusesAnInvalidState(t *testing.T) {
	c := newTestCollector(t, testStart)
	c.Apply(openReporter(t, c, 0).report(0, 1), testSource, testStart)
	state := c.State()
	_, err := RestoreCollector("job", DefaultConfig(), state[:len(state)-1])
	require.ErrorIs(t, err, wire.ErrMalformed)

	var other collectorState
	require.NoError(t, wire.Unmarshal(state, &other))
	other.groups = nil
	_, err = RestoreCollector("job", DefaultConfig(), wire.Marshal(&other))
	require.ErrorIs(t, err, ErrInvalid, "a stream's workflow is missing")
}

// Release 4fca5a1c stored the counts of each step, but no separate totals of requests. A restored Collector must derive
// these totals from the steps.
func TestRequestsStoredOnlyAsStepsStillCount(t *testing.T) {
	c := newTestCollector(t, testStart)
	stream := openReporter(t, c, 0)
	pay := func(ok, failed uint64) *Entry {
		e := stream.report(0, 1)
		e.Steps = Steps{{Name: "pay", Counts: Counts{OK: ok, Failed: failed}}}
		return e
	}
	require.Equal(t, Applied, c.Apply(pay(2, 1), testSource, testStart).Result)
	c.groups[0].requests, c.held[0].w.parts[0].tally.Requests = nil, nil

	c, err := RestoreCollector("job", DefaultConfig(), c.State())
	require.NoError(t, err)
	require.Equal(t, Applied, c.Apply(pay(4, 0), testSource, testStart).Result)
	want := Counts{OK: 6, Failed: 1}
	require.Equal(t, want, c.Totals()[0].Tally.InRequests().Counts)
	require.Equal(t, want, c.TakeAll(testStart)[0].Parts[0].Tally.InRequests().Counts)
}
