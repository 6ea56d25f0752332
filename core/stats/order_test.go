package stats

import (
	"maps"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

// The collector has no clock: only the argument of a call tells it that time has passed.
func TestEveryCallWithATimeClosesTheWindowsThatAreDue(t *testing.T) {
	later := testStart.Add(time.Minute)
	for name, call := range map[string]func(c *Collector){
		"Heard":      func(c *Collector) { c.Heard("west", later) },
		"Complete":   func(c *Collector) { c.Complete("west", 0, later) },
		"Gone":       func(c *Collector) { c.Gone("west", later) },
		"Open":       func(c *Collector) { _ = c.Open(testStream(1), testSource, later) },
		"Close":      func(c *Collector) { _, _ = c.Close(testStream(0), Due{}, later) },
		"Apply":      func(c *Collector) { c.Apply(&Entry{}, testSource, later) },
		"Pending":    func(c *Collector) { c.Pending(later) },
		"HasPending": func(c *Collector) { c.HasPending(later) },
		"TakeClosed": func(c *Collector) { c.TakeClosed(later) },
		"TakeAll":    func(c *Collector) { c.TakeAll(later) },
		"Drop":       func(c *Collector) { c.Drop(later) },
		"End":        func(c *Collector) { c.End(later) },
	} {
		c := newTestCollector(t, testStart)
		c.Apply(openReporter(t, c, 0).report(0, 1), testSource, testStart)
		call(c)
		_, open := c.Held() // the number of windows that are still open
		require.Zero(t, open, name)
		require.Equal(t, later, c.now, name)
	}
}

func TestAWindowClosesOnceTheDatacenterItWaitsForIsSilentOrGone(t *testing.T) {
	silent := testStart.Add(200 * time.Millisecond)
	for name, closes := range map[string]func(c *Collector) bool{
		"Pending":    func(c *Collector) bool { return c.Pending(silent) == 1 },
		"HasPending": func(c *Collector) bool { return c.HasPending(silent) },
		"TakeClosed": func(c *Collector) bool { return len(c.TakeClosed(silent)) == 1 },
		"Gone": func(c *Collector) bool {
			c.Gone("west", c.now)
			return len(c.pending) == 1
		},
		"Complete": func(c *Collector) bool {
			c.Complete("west", math.MaxInt64, c.now)
			return len(c.pending) == 1
		},
	} {
		config := DefaultConfig()
		config.LiveWithin = 150 * time.Millisecond
		c, err := NewCollector("job", config, testStart)
		require.NoError(t, err)
		c.Heard("west", testStart)
		c.Heard("east", testStart)
		c.Apply(openReporter(t, c, 0).report(0, 1), testSource, testStart)
		c.Complete("east", config.Index(testStart), testStart.Add(100*time.Millisecond))
		require.Zero(t, c.Pending(c.now), name)
		require.True(t, closes(c), name)
	}
}

func TestResultsAreSortedWhateverTheOrderOfOpening(t *testing.T) {
	c := newTestCollector(t, testStart)
	for _, datacenter := range []string{"west", "east"} {
		s := reporter{stream: testStream(0)}
		s.stream.Datacenter = datacenter
		require.NoError(t, c.Open(s.stream, testSource, testStart))
		c.Apply(s.report(0, 1), testSource, testStart)
	}
	require.Equal(t, "east", c.Books().Accounts[0].Stream.Datacenter)
	require.Equal(t, "east", c.Totals()[0].Datacenter)
	require.Equal(t, "east", c.TakeAll(testStart)[0].Parts[0].Datacenter)
}

func TestAStreamWithAnInvalidEntryIsStillRefusedAfterARestore(t *testing.T) {
	for want, damage := range map[string]func(*Entry){
		"causes of 2 arrivals": func(e *Entry) { e.Causes = Causes{{Count: 2}} },
		"a phase has 2":        func(e *Entry) { e.Measures.Phases = &PhaseTimes{Connect: sketchWith(1, 2)} },
	} {
		c := newTestCollector(t, testStart)
		e := openReporter(t, c, 0).report(0, 1)
		good := *e
		damage(e)
		require.Equal(t, RefusedMalformed, c.Apply(e, testSource, testStart).Result)
		c, err := RestoreCollector("job", DefaultConfig(), c.State())
		require.NoError(t, err)
		require.Equal(t, RefusedBroken, c.Apply(&good, testSource, testStart).Result)
		require.Contains(t, c.Books().Accounts[0].Broken, want)
	}
}

func TestBinsAndAtMostAgreeWithTheDurations(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		steps := rapid.SliceOf(rapid.IntRange(-1, 30)).Draw(t, "powers of two")
		var s Sketch
		want := map[time.Duration]uint64{}
		for _, step := range steps {
			d := time.Duration(1<<(step+1)) / 2 * time.Microsecond
			s.Add(d)
			want[d]++
		}
		durations, seen := slices.Sorted(maps.Keys(want)), uint64(0)
		for d, n := range s.Bins() {
			require.InDelta(t, durations[0], d, RelativeError*float64(durations[0]))
			require.Equal(t, want[durations[0]], n)
			seen += n
			require.Equal(t, seen, s.AtMost(durations[0]))
			durations = durations[1:]
		}
		require.Empty(t, durations)
		for range s.Bins() {
			break // An iterator that continues after this break panics.
		}
	})
}

func TestAnOutboxCountsWhatHappensInIt(t *testing.T) {
	box := newTestOutbox(t, 2, 2)
	run(box, 3) // makes three entries
	box.Batch(0, 9)
	box.Settle(true) // the batch was certainly not delivered
	box.Batch(0, 9)
	box.Settle(false) // it may have been delivered
	box.Want(9)       // the gate's hint that it waits for entry 9
	box.Reconnected(0)
	box.Batch(0, 1)
	box.Finish(3 * windowSize)
	box.Record(3*windowSize, Sample{})
	require.NoError(t, box.Skip(3*windowSize, Cancelled, 4))
	// EntriesCut counts the entries that were made, and Returned those that were certainly not delivered.
	require.Equal(t, OutboxCounters{
		EntriesCut: 4, EntriesMerged: 1, EntriesResent: 1, Returned: 2, WantsIgnored: 1, AfterFinish: 5,
	}, box.Counters())
	require.EqualValues(t, 3, box.Statement().Cumulative.Planned())

	config := box.config
	config.Memory = -1
	require.ErrorContains(t, config.Validate(), "memory is -1")
}

func TestEveryTextOfAFailureIsBounded(t *testing.T) {
	long := strings.Repeat("x", 1<<20)
	content := Content{Headers: []string{long, long}, Body: long}
	var failures Failures
	failures.Merge(Failures{{
		Step: long, Cause: Cause{Name: long, Example: long},
		Exchange: Exchange{Method: long, URL: long, Request: content, Answer: content},
	}})
	f := failures[0]
	require.Equal(t, []int{MaxStepName, MaxCauseName, MaxCauseExample, MaxCauseName, MaxExchangeURL + len(cutMark)},
		[]int{len(f.Step), len(f.Cause.Name), len(f.Cause.Example), len(f.Method), len(f.URL)})
	want := Content{Headers: []string{long[:MaxExchangeHeaders] + cutMark}, Body: long[:MaxExchangeBody], Cut: true}
	require.Equal(t, []Content{want, want}, []Content{f.Request, f.Answer})
}

func TestDurationsOfZeroTakeNoBinAndARequestOutsideAStepIsNoIteration(t *testing.T) {
	var tally Tally
	tally.Started("")
	tally.Sent(Sample{})
	require.False(t, tally.HasIterations())
	require.Empty(t, tally.Measures.Latency.bins)
	tally.Started("pay")
	require.NotNil(t, tally.Requests)
	require.Equal(t, Steps{{Name: "pay", Counts: Counts{Started: 1}}}, tally.Steps)
	require.EqualValues(t, 2, tally.Counts.Started)
}

func TestAnUnsentIterationCountsAsAnUnsentRequestWithItsCause(t *testing.T) {
	tally := iteration()
	tally.Sent(Sample{Outcome: NotSent, Cause: "no files"})
	require.Equal(t, Causes{{Status: 200, Count: 2}, {Outcome: NotSent, Name: "no files", Count: 1}},
		tally.InRequests().Causes)
	require.Len(t, tally.Requests.Causes, 1, "the tally is unchanged")
}
