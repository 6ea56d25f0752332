package stats

import (
	"errors"
	"math"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/internal/fieldtest"
	"github.com/windtunnel/windtunnel/core/wire"
)

func sketchWith(durations ...time.Duration) (s Sketch) {
	for _, d := range durations {
		s.Add(d)
	}
	return s.Clone()
}

// full returns a value in which no field is zero, and that is valid input for Merge.
func full[T any]() *T {
	return fieldtest.Full[T](sketchWith(0, time.Second), Failed, &Tally{Counts: Counts{OK: 1}})
}

// decodesAsEncoded checks that a full value survives encoding and decoding. omit resets the fields that are not
// encoded.
func decodesAsEncoded[T any, P interface {
	*T
	wire.Message
}](t *testing.T, omit ...func(*T)) {
	t.Helper()
	sent, received := full[T](), new(T)
	for _, f := range omit {
		f(sent)
	}
	require.NoError(t, wire.Unmarshal(wire.Marshal(P(sent)), P(received)))
	require.Equal(t, sent, received)
}

func TestEveryFieldOfEveryMessageIsEncoded(t *testing.T) {
	decodesAsEncoded[Config](t)
	decodesAsEncoded[Entry](t)
	decodesAsEncoded[Reconciliation](t)
	decodesAsEncoded[Window](t)
	decodesAsEncoded[window](t)
	// RestoreCollector computes the fields that are omitted.
	decodesAsEncoded(t, func(s *collectorState) { s.groups[0].applied = Counts{} })
	decodesAsEncoded(t, func(s *stream) { s.group, s.at, s.changed, s.broken = 0, 0, false, errors.New("broken") })
}

// eachCount calls f with counts in which one field is n, for every field.
func eachCount(n uint64, f func(one Counts)) {
	var c Counts
	for _, field := range reflect.ValueOf(&c).Elem().Fields() {
		values := []reflect.Value{field}
		if field.Kind() == reflect.Array {
			values = nil
			for _, element := range field.Seq2() {
				values = append(values, element)
			}
		}
		for _, value := range values {
			value.SetUint(n)
			f(c)
			value.SetUint(0)
		}
	}
}

func TestEveryCountIsAddedSubtractedAndBounded(t *testing.T) {
	eachCount(math.MaxUint64, func(one Counts) {
		sum, ok := Counts{}.Add(one)
		require.True(t, ok && sum == one, "%#v", one)
		_, ok = one.Add(Counts{OK: 1})
		require.False(t, ok, "%#v", one)
		rest, ok := one.Sub(Counts{})
		require.True(t, ok && rest == one, "%#v", one)
		_, ok = Counts{}.Sub(one)
		require.False(t, ok, "%#v", one)
	})
}

func TestATallyCountsEveryFieldOfASample(t *testing.T) {
	var tally Tally
	tally.Sent(Sample{Followed: 1, Resent: 2, BytesSent: 3, BytesReceived: 4, Connected: 5, Reused: 6, Started: 7})
	for _, s := range []Sample{
		{Outcome: Failed}, {Outcome: Interrupted}, {Outcome: NotSent}, {Outcome: NotSent, Reason: Cancelled},
		{Outcome: outcomes},
	} {
		tally.Sent(s)
	}
	require.Equal(t, "ok 1, failed 1, unknown 1, interrupted 1, cancelled 1, no_resources 1, "+
		"redirects followed 1, resent 2, bytes sent 3, received 4, connections 5, reused 6", tally.Counts.String())
	require.EqualValues(t, 7, tally.Counts.Started)
	require.EqualValues(t, 2, tally.Counts.Answered())
	require.Equal(t, "ok 0, failed 0, unknown 0", Counts{}.String())
	require.Equal(t, "Outcome(5)", outcomes.String())

	var iteration Tally
	iteration.Request(Sample{Latency: 3, Service: 2, Started: 1, Status: 200, Phases: Phases{Transfer: 1}})
	require.Equal(t, Counts{Started: 1}, iteration.Counts)
	r := iteration.InRequests()
	require.Equal(t, Counts{OK: 1, Started: 1}, r.Counts)
	require.Equal(t, Causes{{Status: 200, Count: 1}}, r.Causes)
	require.Equal(t, []time.Duration{3, 2, 1},
		[]time.Duration{r.Measures.Latency.Max(), r.Measures.Service.Max(), r.Measures.Phases.Transfer.Max()})
}

func TestMergingCloningAndResettingATallyOmitNothing(t *testing.T) {
	var merged Tally
	require.True(t, merged.Merge(full[Tally]()))
	merged.Waiting = full[Tally]().Waiting // Waiting describes a moment, so Merge does not add it
	require.Equal(t, full[Tally](), &merged)

	clone := merged.Clone()
	require.True(t, merged.Merge(full[Tally]()))
	require.Equal(t, full[Tally](), &clone, "it shares no memory")
	for name, sketch := range merged.Measures.Phases.All() {
		require.EqualValues(t, 4, sketch.Count(), name)
	}

	merged.Reset()
	require.Equal(t, wire.Marshal(&Tally{Measures: Measures{Phases: &PhaseTimes{}}}), wire.Marshal(&merged))
}

func TestMergingEntriesOmitsNothing(t *testing.T) {
	later, want := full[Entry](), full[Entry]()
	later.Span, later.Merged = 0, 0
	want.Span, want.Merged = 2, 1
	want.ClockAhead, want.Elapsed = 0, 0 // they are added when an entry is sent
	// N is an entry's number in its stream, and K is its window.
	require.Equal(t, want, merged(&Entry{Stream: later.Stream, N: later.N, K: later.K - 2, Divided: true}, later))
}

func TestAMergeThatWouldOverflowChangesNothing(t *testing.T) {
	const huge = math.MaxUint64
	requests := Requests{Counts: Counts{OK: huge}}
	requests.Merge(full[Requests]())
	require.Equal(t, Requests{Counts: Counts{OK: huge}}, requests)
	step := Step{Counts: Counts{OK: huge}}
	step.merge(full[Step]())
	require.Equal(t, Step{Counts: Counts{OK: huge}}, step)
	require.ErrorIs(t, Causes{{Count: huge}, {Count: 1}}.checkAgainst(&Counts{OK: huge}), ErrInvalid)
}

func TestMemoryEstimateIncludesEveryPartOfAnEntry(t *testing.T) {
	large, text := sketchWith(1, time.Hour), strings.Repeat("x", 4096)
	causes := Causes{{Example: text}}
	for i, e := range []Entry{
		{Measures: Measures{SendLag: large}}, {Measures: Measures{Phases: &PhaseTimes{TLS: large}}}, {Causes: causes},
		{Steps: Steps{{Service: large}}}, {Steps: Steps{{Causes: causes}}}, {Requests: &Requests{Active: large}},
		{Failures: Failures{{Exchange: Exchange{Answer: Content{Headers: []string{text}}}}}},
	} {
		require.Greater(t, e.memory(), entryBaseBytes+len(text), "entry %d", i)
	}
}

func TestEveryFieldOfALineIsInTheSum(t *testing.T) {
	line := full[Line]()
	line.Datacenter, line.Workflow, line.Shard = "", "", 0
	var sum Line
	sum.Add(line)
	require.Equal(t, *line, sum)
	var coverage Coverage
	coverage.add(&Account{Covered: 1, Expected: 2, Merged: 3})
	require.Equal(t, Coverage{Windows: 1, Expected: 2, Merged: 3}, coverage)
}

// appliedInFull returns a collector that has applied one entry with every part, and that entry.
func appliedInFull(t *testing.T) (*Collector, *Entry) {
	c := newTestCollector(t, testStart)
	e, parts := openReporter(t, c, 0).report(0, 2), full[Entry]()
	e.Measures, e.Steps, e.Requests, e.Failures = parts.Measures, parts.Steps, parts.Requests, parts.Failures
	e.Causes, e.Merged = Causes{{Status: 200, Count: 2}}, 3
	require.Equal(t, Applied, c.Apply(e, testSource, testStart).Result)
	return c, e
}

func TestEveryPartOfAnEntryReachesTheTotalsAndItsWindow(t *testing.T) {
	c, e := appliedInFull(t)
	want := *e.tally()
	require.Equal(t, want, c.Totals()[0].Tally)
	require.EqualValues(t, 3, c.Books().Accounts[0].Merged)

	var shared Shared
	c.Publish(&shared)
	shared.Merge([]Slot{{Stream: testStream(1)}})
	require.Equal(t, e.Causes, shared.Snapshot().Causes())
	require.Equal(t, &Requests{Counts: e.Requests.Counts, Causes: e.Requests.Causes}, shared.Snapshot().Requests())

	inWindow := want.Clone()
	inWindow.Causes, inWindow.Steps[0].Causes, inWindow.Requests.Causes = nil, nil, nil
	w := c.TakeAll(testStart)[0]
	require.Equal(t, []Part{{"east", "browse", 1, 1, 3, inWindow}}, w.Parts)
	require.Equal(t, e.Requests.Counts, w.Requests())
	c.Logged(w.K, w.Revision) // the window is in the gate's log of pushes, so it may be dropped
	c.End(testStart)
	require.Equal(t, 1, c.Drop(testStart))
	require.Equal(t, want, c.Totals()[0].Tally, "the totals keep the sketches of a dropped window")
}

func TestARestoredCollectorEqualsTheStoredOne(t *testing.T) {
	c, _ := appliedInFull(t)
	second := openReporter(t, c, 1)
	c.Complete("east", DefaultConfig().Index(testStart), at(1))
	for _, k := range []int64{-100, 0, 30} {
		c.Apply(second.report(k, 1), testSource, at(float64(max(k, 1))))
	}
	for _, end := range []bool{false, true} {
		if end {
			c.End(at(31))
		}
		restored, err := RestoreCollector("job", DefaultConfig(), c.State())
		require.NoError(t, err)
		restored.recent = restored.streams[c.recent.id]
		require.Equal(t, c, restored)
	}
	_, err := RestoreCollector("", DefaultConfig(), c.State())
	require.ErrorIs(t, err, ErrInvalid)
}

func TestClonesOfRequestsAndStepsShareNoMemory(t *testing.T) {
	requests, steps := full[Requests](), *full[Steps]()
	ofRequests, ofMeasures, ofSteps := requests.Clone(), requests.Measures.Clone(), steps.Clone()
	requests.Merge(full[Requests]())
	steps.Merge(*full[Steps]())
	require.NotEqual(t, full[Requests](), requests)
	require.NotEqual(t, *full[Steps](), steps)
	require.Equal(t, full[Requests](), ofRequests)
	require.Equal(t, full[Requests]().Measures, ofMeasures)
	require.Equal(t, *full[Steps](), ofSteps)
	require.Nil(t, (*Requests)(nil).Clone())
}

func TestStepsAreMergedByName(t *testing.T) {
	step := func(name string, ok uint64) Step { return Step{Name: name, Counts: Counts{OK: ok}} }
	steps := Steps{step("b", 1), step("a", 2)}
	steps.Merge(Steps{step("c", 4), step("a", 8)})
	require.Equal(t, Steps{step("b", 1), step("a", 10), step("c", 4)}, steps)
}

func TestResettingMeasuresEmptiesEverySketch(t *testing.T) {
	m := full[Measures]()
	m.Reset()
	require.Equal(t, wire.Marshal(&Measures{Phases: &PhaseTimes{}}), wire.Marshal(m))
	require.NotPanics(t, new(Measures).Reset, "without phases")
}

func TestPhaseTimesAreAddedByPhaseAndMayBeNil(t *testing.T) {
	phases := func() *PhaseTimes {
		return &PhaseTimes{sketchWith(1), sketchWith(2), sketchWith(3), sketchWith(4), sketchWith(5)}
	}
	var none *PhaseTimes
	require.Nil(t, none.Plus(nil))
	require.Equal(t, phases(), phases().Plus(nil))
	other := phases()
	sum := none.Plus(other).Plus(other)
	require.Equal(t, phases(), other, "Plus does not change its argument")
	want := time.Duration(0)
	for name, sketch := range sum.All() {
		want++
		require.EqualValues(t, 2, sketch.Count(), name)
		require.Equal(t, want, sketch.Mean(), name)
	}
}
