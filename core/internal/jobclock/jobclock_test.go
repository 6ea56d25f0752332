package jobclock

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/stats"
	_ "github.com/windtunnel/windtunnel/internal/dev/rapidseed"
)

const epoch = stats.Time(1_800_000_000 * time.Second)

// hop passes a node's bounds on the job's clock to the next node, such as from a manager to a worker, with random
// delays. All monotonic clocks show the same time. It returns the next node's bounds, the time afterwards, and the
// round trip time that limits the precision of these bounds.
func hop(t *rapid.T, from Bounds, now core.Instant) (Bounds, core.Instant, time.Duration) {
	delay := func(label string) time.Duration { return time.Duration(rapid.Int64Range(1, 20e9).Draw(t, label)) }
	var trips RoundTrips
	arrived := now.Add(delay("heartbeat"))
	answered := arrived.Add(delay("response"))
	received := answered.Add(delay("load"))
	if rapid.Bool().Draw(t, "the response arrives") {
		trips.Add(now, answered)
	} else {
		answered = received
	}
	return trips.Bounds(from.Read(Arrival{uint64(now), arrived}), received), received, answered.Sub(now)
}

func TestARightClockIsKeptAndAWrongOneIsCorrected(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		job := stats.NewClock(epoch, 0)
		manager, now, first := hop(t, Exactly(job), 0)
		worker, now, second := hop(t, manager, now)
		right := job.At(time.Duration(now))
		clock, ahead := worker.Correct(right, now, 0)
		require.Equal(t, job, clock)
		require.Zero(t, ahead)

		off := rapid.SampledFrom([]time.Duration{10 * time.Minute, -2400 * time.Hour}).Draw(t, "off")
		clock, ahead = worker.Correct(right.Add(off), now, 0)
		require.LessOrEqual(t, clock.At(time.Duration(now)).Sub(right).Abs(), (first+second)/2+1)
		require.LessOrEqual(t, (ahead - off).Abs(), (first+second)/2+1)
	})
}

// A gate of an earlier release sends no Reading, which is the time of the job's clock at a heartbeat.
func TestWithoutAReadingTheWallClockIsUsed(t *testing.T) {
	var trips RoundTrips
	withoutReading := trips.Bounds(Reading{}, 5)
	clock, ahead := trips.Bounds(withoutReading.Read(Arrival{3, 4}), 7).Correct(epoch, 7, 0)
	require.Equal(t, epoch, clock.At(7))
	require.Zero(t, ahead)
}

func TestAReadingIsVagueIfItsHeartbeatHadNoPromptResponse(t *testing.T) {
	const second = core.Instant(time.Second)
	var trips RoundTrips
	trips.Add(1*second, 2*second)
	trips.Add(3*second, 6*second)
	of := func(sent core.Instant) Reading { return Reading{Stamp: uint64(sent), Earliest: 1, Latest: 1} }
	require.False(t, trips.IsVague(of(1*second), 60*second), "the reading itself may be late")
	require.True(t, trips.IsVague(of(3*second), 6*second))
	require.False(t, trips.IsVague(of(7*second), 8*second), "the response may be on its way")
	require.True(t, trips.IsVague(of(7*second), 10*second))
	require.False(t, trips.IsVague(Reading{}, 60*second))
}
