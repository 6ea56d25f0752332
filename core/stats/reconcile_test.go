package stats

import (
	"math"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/windtunnel/windtunnel/core/wire"
)

func TestAttemptsOfAShardAreOpenedOneAfterAnother(t *testing.T) {
	c := newTestCollector(t, testStart)
	first := testStream(0)
	second, third := first, first
	second.Attempt, third.Attempt = 2, 3
	require.ErrorIs(t, c.Open(second, testSource, at(0)), ErrStream, "attempt 1 must be opened first")
	require.NoError(t, c.Open(first, testSource, at(0)))
	require.NoError(t, c.Open(first, testSource, at(0)), "the same again is no error")
	require.ErrorIs(t, c.Open(first, Source{"w2", 1}, at(0)), ErrStream)
	require.ErrorIs(t, c.Open(second, testSource, at(0)), ErrStream, "attempt 1 is not closed")
	_, err := c.Close(first, Due{}, at(1))
	require.NoError(t, err)
	require.ErrorIs(t, c.Open(first, testSource, at(1)), ErrStream, "a closed attempt cannot be reopened")
	require.ErrorIs(t, c.Open(third, testSource, at(1)), ErrStream)
	require.NoError(t, c.Open(second, Source{"w2", 1}, at(1)))
	s := &reporter{stream: second}
	final := s.report(1, 1)
	final.Final = true
	require.Equal(t, Applied, c.Apply(final, Source{"w2", 1}, at(1)).Result)
	closing, err := c.Close(second, Due{}, at(1))
	require.NoError(t, err)
	require.True(t, closing.Final)
	require.ErrorIs(t, c.Open(third, testSource, at(1)), ErrStream, "no attempt may follow a final entry")
	account, ok := c.Account(second)
	require.True(t, ok)
	require.EqualValues(t, 1, account.Last)

	_, ok = c.Account(third)
	require.False(t, ok)
	_, err = c.Close(third, Due{}, at(1))
	require.ErrorIs(t, err, ErrStream)
	stranger := testStream(5)
	stranger.Job = "other"
	require.ErrorIs(t, c.Open(stranger, testSource, at(1)), ErrStream)
	require.ErrorIs(t, c.Open(Stream{}, testSource, at(1)), ErrInvalid)
}

// After the gate has closed a stream, the worker responds with its total counts, which Collector.Answer records. What
// they have beyond the applied entries counts as refused.
func TestTheResponseToACloseShowsWhatWasRefused(t *testing.T) {
	c := newTestCollector(t, testStart)
	s := openReporter(t, c, 0)
	c.Apply(s.report(0, 5), testSource, at(0))
	answer := Statement{s.stream, Counts{OK: 7, Failed: 1}, 9}
	require.ErrorIs(t, c.Answer(answer, testSource), ErrStream, "it is not closed")
	_, err := c.Close(s.stream, Due{Arrivals: 20}, at(1))
	require.NoError(t, err)
	require.EqualValues(t, 15, c.Books().Accounts[0].Unknown)
	require.ErrorIs(t, c.Answer(answer, Source{"w1", 2}), ErrStream, "a restarted worker may not respond")
	less, over := Counts{OK: 4}, Counts{OK: math.MaxUint64, Failed: 1}
	require.ErrorIs(t, c.Answer(Statement{s.stream, less, 4}, testSource), ErrStream, "fewer than the 5 applied")
	require.ErrorIs(t, c.Answer(Statement{s.stream, over, 4}, testSource), ErrStream)
	require.NoError(t, c.Answer(answer, testSource))
	require.NoError(t, c.Answer(answer, testSource), "the same again")
	answer.Cumulative.OK++
	require.NoError(t, c.Answer(answer, testSource), "the counts may grow")
	answer.Cumulative.OK -= 2
	require.ErrorIs(t, c.Answer(answer, testSource), ErrStream)
	a := c.Books().Accounts[0]
	require.Equal(t, Counts{OK: 3, Failed: 1}, a.Refused)
	require.Zero(t, a.Unknown)
	accounting := c.Books()
	r := Reconcile(&accounting, []Plan{{Datacenter: "east", Workflow: "browse", Arrivals: 20}})
	require.True(t, r.Balanced(), "%+v", r)
	require.EqualValues(t, 11, r.Sum.WorkerLost)
	require.EqualValues(t, 4, r.Share.Lacking) // samples that are missing from the quantiles
	require.True(t, r.Incomplete(true))        // The argument says whether the job is PARTIAL.
	require.False(t, r.Incomplete(false))
}

// Each case has the attempts of a shard with 100 planned arrivals.
func TestReconciliationAccountsForEveryPlannedArrival(t *testing.T) {
	cut, five := Counts{OK: 90, NotSent: [Reasons]uint64{CutOff: 10}}, Counts{OK: 5}
	for name, c := range map[string]struct {
		accounts []Account
		want     Line
		balanced bool
	}{
		"all is applied": {
			[]Account{{Stream: attempt(1), Final: true, Applied: cut}},
			Line{Applied: cut}, true,
		},
		"the final entry counts fewer arrivals than planned": {
			[]Account{{Stream: attempt(1), Final: true, Applied: Counts{OK: 90}}},
			Line{Applied: Counts{OK: 90}, Missing: 10}, false,
		},
		"the final entry counts more arrivals than planned": {
			[]Account{{Stream: attempt(1), Final: true, Applied: Counts{OK: 101}}},
			Line{Applied: Counts{OK: 101}, Excess: 1}, false,
		},
		"still open": {
			[]Account{{Stream: attempt(1), Applied: Counts{OK: 40}}},
			Line{Applied: Counts{OK: 40}, Missing: 60, Open: 1}, false,
		},
		"the worker is dead, and never responds to the close": {
			[]Account{{Stream: attempt(1), Closed: true, Applied: Counts{OK: 40}, Unknown: 25}},
			Line{Applied: Counts{OK: 40}, Unknown: 25, WorkerLost: 35}, false,
		},
		"the worker is dead, and Unknown exceeds the plan": {
			[]Account{{Stream: attempt(1), Closed: true, Applied: Counts{OK: 40}, Unknown: math.MaxUint64}},
			Line{Applied: Counts{OK: 40}, Unknown: 60}, false,
		},
		"the worker seemed dead, but responds to the close": {
			[]Account{{
				Stream: attempt(1), Closed: true, Answered: true, Applied: Counts{OK: 40}, Refused: five,
			}},
			Line{Applied: Counts{OK: 40}, Refused: five, WorkerLost: 55}, true,
		},
		"a successor did the rest": { // a second attempt has run the rest of the plan
			[]Account{
				{Stream: attempt(1), Closed: true, Answered: true, Applied: Counts{OK: 40}},
				{Stream: attempt(2), Final: true, Applied: Counts{OK: 50}},
			},
			Line{Applied: Counts{OK: 90}, WorkerLost: 10}, true,
		},
		"a successor is still running": {
			[]Account{
				{Stream: attempt(1), Closed: true, Answered: true, Applied: Counts{OK: 40}},
				{Stream: attempt(2), Applied: Counts{OK: 20}},
			},
			Line{Applied: Counts{OK: 60}, Missing: 40, Open: 1}, false,
		},
		"nobody ran it": {nil, Line{Missing: 100}, false},
	} {
		t.Run(name, func(t *testing.T) { requireReconciled(t, c.accounts, c.want, c.balanced) })
	}
}

func TestSeveralAttemptsOfAShardAddUp(t *testing.T) {
	five := Counts{OK: 5}
	for name, c := range map[string]struct {
		accounts []Account
		want     Line
		balanced bool
	}{
		"two successors were lost, too": {
			[]Account{
				{Stream: attempt(1), Closed: true, Answered: true, Applied: Counts{OK: 30}, Refused: five},
				{Stream: attempt(2), Closed: true, Applied: Counts{OK: 20, Failed: 1}, Unknown: 7},
				{Stream: attempt(3), Closed: true, Applied: Counts{OK: 10}, Refused: five, Unknown: 8},
			},
			Line{Applied: Counts{OK: 60, Failed: 1}, Refused: Counts{OK: 10}, Unknown: 15, WorkerLost: 14}, false,
		},
		"two bounds are beyond 64 bits": {
			[]Account{
				{Stream: attempt(1), Closed: true, Applied: five, Unknown: math.MaxUint64},
				{Stream: attempt(2), Closed: true, Applied: five, Unknown: 2},
			},
			Line{Applied: Counts{OK: 10}, Unknown: 90}, false,
		},
		"all of the plan, exactly": {
			[]Account{
				{Stream: attempt(1), Closed: true, Applied: Counts{OK: 60}},
				{Stream: attempt(2), Closed: true, Applied: Counts{OK: 40}},
			},
			Line{Applied: Counts{OK: 100}}, true,
		},
	} {
		t.Run(name, func(t *testing.T) { requireReconciled(t, c.accounts, c.want, c.balanced) })
	}
}

// attempt returns the stream of an attempt of the shard that requireReconciled checks.
func attempt(number uint32) Stream {
	s := testStream(0)
	s.Attempt = number
	return s
}

// requireReconciled compares a shard of 100 planned arrivals with what its attempts account for.
func requireReconciled(t *testing.T, accounts []Account, want Line, balanced bool) {
	accounting := Books{Accounts: accounts}
	r := Reconcile(&accounting, []Plan{{Datacenter: "east", Workflow: "browse", Arrivals: 100}})
	want.Datacenter, want.Workflow, want.Planned = "east", "browse", 100
	require.Equal(t, []Line{want}, r.Lines)
	require.Equal(t, balanced, r.Balanced())
	l := r.Sum
	require.Equal(t, l.Planned+l.Excess,
		l.Applied.Planned()+l.Refused.Planned()+l.WorkerLost+l.Unknown+l.Missing)
	var back Reconciliation
	require.NoError(t, wire.Unmarshal(wire.Marshal(&r), &back))
	require.Equal(t, r, back)
}

func TestUnknownRequestsAreReportedEvenWithoutAPlannedCount(t *testing.T) {
	c := newTestCollector(t, testStart)
	s, fine := openReporter(t, c, 0), openReporter(t, c, 1)
	c.Apply(s.report(0, 5), testSource, at(0))
	whole := fine.report(0, 2)
	whole.Final = true
	c.Apply(whole, testSource, at(0))
	plans := []Plan{
		{Datacenter: "east", Workflow: "browse", Shard: 1, Uncounted: true},
		{Datacenter: "east", Workflow: "browse", Uncounted: true},
	}
	accounting := c.Books()
	require.True(t, Reconcile(&accounting, plans).Sum.Uncounted, "nobody has closed the attempt of a silent worker")
	_, err := c.Close(s.stream, Due{Uncounted: true}, at(3))
	require.NoError(t, err)
	accounting = c.Books()
	r := Reconcile(&accounting, plans)
	require.EqualValues(t, 7, r.Sum.Planned)
	require.True(t, r.Sum.Uncounted && r.Share.Uncounted)
	require.False(t, r.Balanced())
	require.NoError(t, c.Answer(Statement{s.stream, Counts{OK: 6}, 6}, testSource))
	accounting = c.Books()
	r = Reconcile(&accounting, plans)
	require.EqualValues(t, 8, r.Sum.Planned)
	require.True(t, r.Balanced())
}

func TestCoverageSaysWhichWindowsHaveNoEntry(t *testing.T) {
	c := newTestCollector(t, testStart)
	s, silent, young := openReporter(t, c, 0), openReporter(t, c, 1), openReporter(t, c, 2)
	c.Apply(s.report(0, 1), testSource, at(0))
	c.Apply(s.report(0, 1), testSource, at(0)) // the same window counts once
	merged := s.report(3, 2)
	merged.Merged, merged.Span = 2, 2
	c.Apply(merged, testSource, at(4))
	c.Apply(young.report(4, 1), testSource, at(4))
	_, err := c.Close(silent.stream, Due{Arrivals: 8}, at(9))
	require.NoError(t, err)
	_, err = c.Close(s.stream, Due{}, at(9))
	require.NoError(t, err)
	accounting := c.Books()
	share := Reconcile(&accounting, nil).Share
	require.Equal(t, Coverage{Samples: 5, Lacking: 0, Windows: 3, Expected: 21, Merged: 2}, share)
	require.InDelta(t, 1.0/7, share.Fraction(), 1e-9)
	require.InDelta(t, 1, Coverage{}.Fraction(), 0)
}

func TestEveryMessageRoundTripsThroughItsEncoding(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		m := newModel(t)
		for range 3 {
			m.runWithoutFaults(t)
			m.sendProgressHint(t)
		}
		windows := m.underTest.TakeAll(m.clock.At(m.now))
		for _, w := range windows {
			var back Window
			b := wire.Marshal(w)
			require.NoError(t, wire.Unmarshal(b, &back))
			require.Equal(t, b, wire.Marshal(&back))
			require.Equal(t, w.Counts(), back.Counts())
		}
		var source Source
		require.NoError(t, wire.Unmarshal(wire.Marshal(&m.workers[1].source), &source))
		require.Equal(t, "w~1", source.String())
	})
}

func TestConfigNamesWhatIsOutOfBounds(t *testing.T) {
	require.NoError(t, DefaultConfig().Validate())
	for want, change := range map[string]func(*Config){
		"size is 49ms, must be 50ms to 1m0s":          func(c *Config) { c.Size = 49 * time.Millisecond },
		"drift tolerance is -1ns":                     func(c *Config) { c.DriftTolerance = -1 },
		"closing tolerance is 1m1s":                   func(c *Config) { c.ClosingTolerance = 61e9 },
		"maximum age is 1s, must be 1.05s to 10m0s":   func(c *Config) { c.MaximumAge = time.Second },
		"live within is 0s":                           func(c *Config) { c.LiveWithin = 0 },
		"held is 15, must be 16 to 65536":             func(c *Config) { c.Held = 15 },
		"held is 65537, must be 16 to 65536":          func(c *Config) { c.Held = 65537 },
		"maximum age is 10m1s, must be 1.05s to 10m0": func(c *Config) { c.MaximumAge = 601 * time.Second },
	} {
		c := DefaultConfig()
		change(&c)
		_, err := NewCollector("job", c, 0)
		require.ErrorIs(t, err, ErrInvalid)
		require.ErrorContains(t, err, want)
		var back Config
		require.NoError(t, wire.Unmarshal(wire.Marshal(&c), &back))
		require.Equal(t, c, back)
	}
	_, err := NewCollector("", DefaultConfig(), 0)
	require.ErrorIs(t, err, ErrInvalid)
}

func TestWindowsAreContiguousAlsoBefore1970(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := DefaultConfig()
		at := Time(rapid.Int64Range(-1<<60, 1<<60).Draw(t, "at"))
		k := c.Index(at)
		require.LessOrEqual(t, c.Start(k), at)
		require.Greater(t, c.End(k), at)
		require.Equal(t, c.End(k), c.Start(k+1))
	})
	clock := NewClock(testStart, time.Minute)
	require.Equal(t, testStart.Add(time.Second), clock.At(61*time.Second))
	require.Equal(t, testStart, At(testStart.Wall()))
}

// A shard that was never started has certainly sent nothing: a job that was skipped, or cancelled in the queue,
// lacks no arrivals.
func TestArrivalsOfAShardThatNeverStartedDoNotCountAsMissing(t *testing.T) {
	c := newTestCollector(t, testStart)
	accounting := c.Books()
	plan := Plan{Datacenter: "east", Workflow: "browse", Arrivals: 20, NotRun: true}
	r := Reconcile(&accounting, []Plan{plan})
	require.True(t, r.Balanced())
	require.EqualValues(t, 20, r.Sum.NotRun)
	plan.NotRun = false
	r = Reconcile(&accounting, []Plan{plan})
	require.False(t, r.Balanced(), "it may still be started")
	require.EqualValues(t, 20, r.Sum.Missing)

	openReporter(t, c, 0)
	accounting, plan.NotRun = c.Books(), true
	r = Reconcile(&accounting, []Plan{plan})
	require.EqualValues(t, 20, r.Sum.Missing, "it was started")
}

func TestNotSentByReasonYieldsEachReasonOnce(t *testing.T) {
	l := Line{
		Applied: Counts{OK: 1, NotSent: [Reasons]uint64{NotStarted: 2, CutOff: 3, Cancelled: 4}, NoResources: 5},
		Refused: Counts{NotSent: [Reasons]uint64{NotStarted: 100}}, WorkerLost: 6, NotRun: 7,
	}
	got, sum := map[Reason]uint64{}, uint64(0)
	for reason, n := range l.NotSentByReason() {
		require.NotContains(t, got, reason)
		got[reason], sum = n, sum+n
	}
	require.Equal(t, map[Reason]uint64{
		NotStarted: 2, CutOff: 3, Cancelled: 4, NoResources: 5, WorkerLost: 6, NotRun: 7,
	}, got)
	require.Equal(t, sum, l.NotSentTotal())
	for range l.NotSentByReason() {
		break
	}
}

func TestAStreamThatNeverReportedLacksAllItsWindows(t *testing.T) {
	c := newTestCollector(t, testStart)
	s := openReporter(t, c, 0)
	_, err := c.Close(s.stream, Due{}, at(3))
	require.NoError(t, err)
	a := c.Books().Accounts[0]
	require.EqualValues(t, 4, a.Expected, "from its opening to its close")
	require.Zero(t, a.Covered)
}
