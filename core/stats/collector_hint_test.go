package stats

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// A hint is a datacenter's report that its windows are complete up to some window: see Collector.Complete.
//
// The helpers are in collector_test.go. at(n) is the time n windows after the test's start, s.report(k, n) is a
// stream's next entry with n arrivals in window k, and ks returns the numbers of windows.
func TestAHintClosesOnlyWhatEveryLiveDatacenterSaysIsComplete(t *testing.T) {
	c := newTestCollector(t, testStart)
	s := openReporter(t, c, 0)
	first := c.config.Index(testStart)
	for k := range int64(4) {
		c.Apply(s.report(k, 1), testSource, at(0))
	}
	now := at(4)
	c.Heard("west", now)
	c.Complete("east", first+2, now)
	require.Empty(t, c.TakeClosed(now), "west is live and has sent no hint")
	c.Complete("west", first, now)
	require.Equal(t, []int64{0}, ks(c.TakeClosed(now)))
	c.Complete("west", first+1, now)
	require.True(t, c.HasPending(now))
	require.Equal(t, []int64{1}, ks(c.TakeClosed(now)))
	now = now.Add(200 * time.Millisecond)
	c.Complete("west", first+3, now)
	require.Equal(t, []int64{2}, ks(c.TakeClosed(now)), "east is behind")
	c.Complete("west", first-9, now)
	c.Complete("east", first+5, now)
	require.Equal(t, []int64{3}, ks(c.TakeClosed(now)), "a lower hint does not undo a higher hint")
	c.Apply(s.report(4, 1), testSource, now)
	require.Empty(t, c.TakeClosed(now))
	c.Gone("west", now)
	require.Equal(t, []int64{4}, ks(c.TakeClosed(now)))
}

func TestASilentDatacenterIsNotWaitedFor(t *testing.T) {
	config := DefaultConfig()
	config.ClosingTolerance, config.MaximumAge = time.Minute, 2*time.Minute
	c, err := NewCollector("job", config, testStart)
	require.NoError(t, err)
	s := openReporter(t, c, 0)
	c.Apply(s.report(0, 1), testSource, at(0))
	c.Heard("west", at(0))
	c.Complete("east", config.Index(testStart), at(0).Add(config.LiveWithin))
	require.False(t, c.HasPending(at(0).Add(config.LiveWithin)))
	require.True(t, c.HasPending(at(0).Add(config.LiveWithin+1)), "west was last heard too long ago")
}

func TestNoWindowClosesEarlyWithoutALiveDatacenter(t *testing.T) {
	config := DefaultConfig()
	config.ClosingTolerance, config.MaximumAge = time.Minute, 2*time.Minute
	c, err := NewCollector("job", config, testStart)
	require.NoError(t, err)
	s := openReporter(t, c, 0)
	c.Complete("east", config.Index(testStart)+1, at(0))
	c.Apply(s.report(2, 1), testSource, at(0))
	require.False(t, c.HasPending(at(0).Add(10*time.Second)))
}

func TestCompleteNeverClosesAWindowThatStartsTooFarAhead(t *testing.T) {
	c := newTestCollector(t, testStart)
	s := openReporter(t, c, 0)
	c.Complete("east", 1<<62, at(0))
	require.Equal(t, AppliedLate, c.Apply(s.report(20, 1), testSource, at(0)).Result)
	require.Equal(t, AppliedUnwindowed, c.Apply(s.report(21, 1), testSource, at(0)).Result)
	require.Equal(t, Applied, c.Apply(s.report(21, 1), testSource, at(1)).Result,
		"the hint covers only the windows that could have begun when it arrived")
}

func TestTheCollectorsTimeNeverGoesBack(t *testing.T) {
	c := newTestCollector(t, testStart)
	s := openReporter(t, c, 0)
	c.Apply(s.report(0, 1), testSource, at(0))
	require.True(t, c.HasPending(at(10)))
	require.True(t, c.HasPending(at(-10)))
	require.Equal(t, AppliedLate, c.Apply(s.report(1, 1), testSource, at(0)).Result)
}
