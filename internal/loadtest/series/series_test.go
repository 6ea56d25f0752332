package series

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
)

const (
	size        = 250 * time.Millisecond // the length of a window
	firstWindow = int64(7_000_000_000)   // the index of the first window, counted from 1970
)

// windowOf returns the window k after the first. Each of its parts has n requests that took a millisecond, of which one
// has failed.
func windowOf(k int64, revision uint32, n int, parts ...place) stats.Window {
	w := stats.Window{K: firstWindow + k, Revision: revision}
	for _, at := range parts {
		p := stats.Part{Datacenter: at.datacenter, Workflow: at.workflow}
		for i := range n {
			outcome := stats.OK
			if i == 0 {
				outcome = stats.Failed
			}
			p.Tally.Sent(stats.Sample{
				Outcome: outcome, Latency: time.Millisecond, SendLag: time.Microsecond, Started: 1,
			})
		}
		w.Parts = append(w.Parts, p)
	}
	return w
}

// twoParts has the two parts of most tests' job: one workflow in two datacenters.
var twoParts = []place{{datacenter: "dc-a", workflow: "login"}, {datacenter: "dc-b", workflow: "login"}}

func sent(points []Point) (sum uint64) {
	for _, p := range points {
		sum += *p.Sent
	}
	return sum
}

func TestWindowsAddUpToThePointsOfTheTimeSeries(t *testing.T) {
	plan := load.Plan{Rate: load.PerSecond(80), Duration: 2 * time.Second}
	r := New(Config{
		Window: size, Plans: map[string]load.Plan{"login": plan, "later": plan}, Datacenters: []string{"dc-a", "dc-b"},
	})
	require.Nil(t, r.Series())
	feed := r.Callbacks()
	for k := range int64(8) {
		feed.Windows([]stats.Window{windowOf(k, 1, 10, twoParts...)})
	}
	feed.Windows([]stats.Window{
		windowOf(8, 1, 0, twoParts[0]), windowOf(6, 2, 12, twoParts...), windowOf(6, 1, 1, twoParts...),
	})
	s := r.Series()
	require.Equal(t, time.Unix(0, firstWindow*int64(size)).UTC(), s.Start)
	require.Equal(t, 1000.0, s.StepMS)
	require.Equal(t, 2250.0, s.LengthMS)
	require.Len(t, s.Points, 3)
	require.EqualValues(t, 80, *s.Points[0].Sent)
	require.EqualValues(t, 8, s.Points[0].Failed)
	require.EqualValues(t, 80, *s.Points[0].Planned, "a workflow that has not started has nothing due")
	require.EqualValues(t, 84, *s.Points[1].Sent, "the greater revision replaces the smaller one")
	require.EqualValues(t, 0, *s.Points[2].Planned)
	require.InEpsilon(t, 1, *s.Points[1].P99, 0.01)
	require.InEpsilon(t, 0.001, *s.Points[1].DelayP99, 0.01)
	require.Nil(t, s.Points[2].P99, "nothing was measured")
	require.InDelta(t, 80, s.Rate(0, 80), 1e-9)
	require.InDelta(t, 40, s.Rate(2, 10), 1e-9, "the last point is a quarter of a second long")
	require.Equal(t, "login", s.Workflows[0].Name)
	require.Equal(t, sent(s.Points), sent(s.Workflows[0].Points))
	require.Equal(t, "dc-b", s.Datacenters[1].Name)
	require.EqualValues(t, 40, *s.Datacenters[1].Points[0].Sent)
	require.EqualValues(t, 40, *s.Datacenters[1].Points[0].Planned, "half of the plan")
}

// A day of windows takes bounded memory, and loses no counts.
func TestALongJobKeepsItsCounts(t *testing.T) {
	r := New(Config{Window: time.Second})
	feed := r.Callbacks()
	const day = 24 * 60 * 60
	for k := range int64(day) {
		feed.Windows([]stats.Window{windowOf(k, 1, 1, twoParts[k%2])})
	}
	s := r.Series()
	require.LessOrEqual(t, len(s.Points), MaxPoints)
	require.Greater(t, len(s.Points), MaxPoints/2-1)
	require.EqualValues(t, day, sent(s.Points))
	require.EqualValues(t, day/2, sent(s.Datacenters[1].Points))
	require.Equal(t, float64(day*1000), s.LengthMS)
	measured := r.Measured().Of("", "")
	require.EqualValues(t, day, measured.Counts.Sent())
	require.EqualValues(t, day, measured.Measures.Latency.Count())
}

// Windows begin at round times. Load that starts in the middle of a window has the planned rate from its start.
func TestLoadStartsWithinAWindow(t *testing.T) {
	plan := load.Plan{Rate: load.PerSecond(80), Duration: 2 * time.Second}
	r := New(Config{Window: size, Plans: map[string]load.Plan{"login": plan}, Datacenters: []string{"dc-a", "dc-b"}})
	feed := r.Callbacks()
	for k, n := range []int{4, 10, 10, 10, 10, 10, 10, 10, 6} {
		feed.Windows([]stats.Window{windowOf(int64(k), 1, n, twoParts...)})
	}
	feed.Final(protocol.JobResult{State: protocol.JobCompleted})
	s := r.Series()
	require.Equal(t, 150.0, s.LoadMS) // when the load began, within the first point
	planned := uint64(0)
	for i := range 3 {
		planned += *s.Points[i].Planned
		require.InDelta(t, *s.Points[i].Sent, *s.Points[i].Planned, 1)
		require.InDelta(t, 80, s.Rate(i, *s.Points[i].Sent), 1, "the last point ends with the load")
	}
	require.EqualValues(t, 160, planned)
}

// Only the first windows show when the load started, and the recorder drops them in a long job. The result must be the
// same whether or not Series was called before that.
func TestPlannedRatesDoNotDependOnCallsOfSeries(t *testing.T) {
	const last = 400
	plans := map[string]load.Plan{"login": {Rate: load.PerSecond(80), Duration: last * size}}
	var all []*Series
	for _, watched := range []bool{true, false} {
		r := New(Config{Window: size, Plans: plans, Datacenters: []string{"dc-a", "dc-b"}})
		for k := range int64(last + 1) {
			n := 10
			switch k {
			case 0:
				n = 4
			case last:
				n = 6
			}
			r.Callbacks().Windows([]stats.Window{windowOf(k, 1, n, twoParts...)})
			if watched && k%100 == 0 {
				r.Series()
			}
		}
		r.Callbacks().Final(protocol.JobResult{State: protocol.JobCompleted})
		all = append(all, r.Series())
	}
	require.Equal(t, 150.0, all[0].LoadMS)
	require.Equal(t, all[0], all[1])
}

func TestManyWorkflowsHaveFewerPoints(t *testing.T) {
	r := New(Config{Window: time.Second})
	var many []place
	for i := range 64 {
		many = append(many, place{datacenter: "dc-a", workflow: string(rune('A' + i))})
	}
	for k := range int64(MaxPoints) {
		r.Callbacks().Windows([]stats.Window{windowOf(k, 1, 1, many...)})
	}
	s := r.Series()
	require.LessOrEqual(t, len(s.Points)*(len(s.Workflows)+2), maxCells+len(s.Workflows)+2)
	require.EqualValues(t, 64*MaxPoints, sent(s.Points))
}

func TestCountsOfDroppedPushesAreKept(t *testing.T) {
	r := New(Config{Window: size})
	feed := r.Callbacks()
	feed.Windows([]stats.Window{windowOf(0, 1, 10, twoParts...)})
	feed.Gap(protocol.Gap{Windows: []protocol.WindowCounts{
		{K: firstWindow, Revision: 2, Counts: stats.Counts{OK: 20}},
		{K: firstWindow + 1, Revision: 1, Counts: stats.Counts{OK: 5, Started: 5}},
	}})
	s := r.Series()
	require.EqualValues(t, 25, *s.Points[0].Sent)
	require.NotNil(t, s.Points[0].P99)
	require.EqualValues(t, 20, sent(s.Workflows[0].Points))
}

func TestWarmUpIsNotMeasured(t *testing.T) {
	r := New(Config{Window: size, WarmUp: time.Second})
	for k := range int64(400) { // more than the recorder keeps as recent windows
		r.Callbacks().Windows([]stats.Window{windowOf(k, 1, 1, twoParts...)})
	}
	measured := r.Measured()
	all, one := measured.Of("", ""), measured.Of("dc-b", "login")
	require.EqualValues(t, 2*396, all.Counts.Sent())
	require.EqualValues(t, 396, one.Counts.Sent())
	require.EqualValues(t, 800, sent(r.Series().Points), "the series includes the warm-up")
}

func TestErrorsAreCountedByCause(t *testing.T) {
	r := New(Config{Window: size})
	feed := r.Callbacks()
	status := func(refused uint64) protocol.JobStatus {
		return protocol.JobStatus{Totals: stats.Counts{OK: 1, Failed: refused}, Causes: stats.Causes{
			{Outcome: stats.OK, Status: 200, Count: 1}, {Outcome: stats.Failed, Name: "refused", Count: refused},
		}}
	}
	feed.Windows([]stats.Window{windowOf(0, 1, 1, twoParts...)})
	feed.Status(status(3))
	feed.Windows([]stats.Window{windowOf(4, 1, 1, twoParts...)})
	feed.Status(status(5))
	select {
	case <-r.Ended():
		t.Fatal("there is no result yet")
	default:
	}
	final := protocol.JobResult{Causes: status(6).Causes}
	final.Books.Sum.Applied = status(6).Totals
	feed.Final(final)
	feed.Final(final)
	<-r.Ended()
	s := r.Series()
	require.Equal(t, map[string]uint64{"refused": 3}, s.Points[0].Errors)
	require.Equal(t, map[string]uint64{"refused": 3}, s.Points[1].Errors)
}

func TestWindowSizeFollowsFromTheClock(t *testing.T) {
	now := time.Date(2026, 12, 18, 12, 0, 0, 0, time.UTC)
	for _, want := range []time.Duration{50 * time.Millisecond, 123 * time.Millisecond, size, time.Minute} {
		k := now.UnixNano() / int64(want)
		for _, off := range []time.Duration{-time.Hour, 0, time.Hour} {
			require.Equal(t, want, windowSize(k, now.Add(off)))
		}
	}
	require.Equal(t, size, windowSize(0, now))
}

// spanOf returns for how long the job's load was due, without the warm-up.
func spanOf(r *Recorder, warmUp time.Duration) time.Duration {
	return r.Span(r.Workflows(""), warmUp).Length
}

func TestLostReportsDoNotMakeTheLoadLonger(t *testing.T) {
	r := New(Config{
		Window: size, Plans: map[string]load.Plan{"login": {Rate: load.PerSecond(80), Duration: time.Second}},
	})
	feed := r.Callbacks()
	feed.Windows([]stats.Window{windowOf(0, 1, 10, twoParts...)})
	feed.Gap(protocol.Gap{Windows: []protocol.WindowCounts{{K: firstWindow + 7, Revision: 1}}})
	require.Equal(t, time.Second, spanOf(r, 0), "later windows only wait for the last responses")
}

func TestTheSpanOfACompletedJobIsItsPlannedDuration(t *testing.T) {
	plan := load.Plan{Rate: load.PerSecond(1), Duration: time.Second}
	r := New(Config{Window: size, Plans: map[string]load.Plan{"login": plan}})
	feed := r.Callbacks()
	feed.Windows([]stats.Window{windowOf(0, 1, 1, twoParts[0])})
	require.Equal(t, size, spanOf(r, 0), "so far")
	feed.Final(protocol.JobResult{State: protocol.JobCancelled})
	require.Equal(t, size, spanOf(r, 0))
	feed.Final(protocol.JobResult{State: protocol.JobCompleted})
	require.Equal(t, time.Second, spanOf(r, 0), "the span is the plan's second, not the one window")
}

func TestOneCauseMayHaveTwoOutcomes(t *testing.T) {
	r := New(Config{Window: size})
	feed := r.Callbacks()
	feed.Windows([]stats.Window{windowOf(0, 1, 1, twoParts[0])})
	feed.Status(protocol.JobStatus{Totals: stats.Counts{Failed: 2, Unknown: 3}, Causes: stats.Causes{
		{Outcome: stats.Failed, Name: "closed", Count: 2}, {Outcome: stats.Unknown, Name: "closed", Count: 3},
	}})
	require.Equal(t, map[string]uint64{"closed": 5}, r.Series().Points[0].Errors)
}

// The target responds to half of 40 requests a second at once, and to the rest later.
func TestRequestsAndResponsesAreSeparateTimeSeries(t *testing.T) {
	r := New(Config{Window: time.Second, Plans: map[string]load.Plan{
		"login": {Rate: load.PerSecond(40), Duration: 2 * time.Second},
	}})
	feed := r.Callbacks()
	for k, n := range []stats.Counts{{OK: 20, Started: 40}, {OK: 20, Started: 40}, {OK: 20}, {OK: 20}} {
		feed.Windows([]stats.Window{{K: firstWindow + int64(k), Revision: 1, Parts: []stats.Part{
			{Datacenter: "dc-a", Workflow: "login", Tally: stats.Tally{Counts: n}},
		}}})
	}
	feed.Final(protocol.JobResult{State: protocol.JobCompleted})
	for i, want := range []uint64{40, 40, 0, 0} {
		require.Equal(t, want, *r.Series().Points[i].Sent)
		require.EqualValues(t, 20, r.Series().Points[i].Answered)
	}
	require.InDelta(t, 20, r.Throughput(), 1e-9)
	require.True(t, r.Series().KnowsSent())

	// Workers of an earlier release do not report Counts.Started.
	earlier := New(Config{Window: time.Second})
	earlier.Callbacks().Windows([]stats.Window{{K: firstWindow, Revision: 1, Parts: []stats.Part{
		{Datacenter: "dc-a", Workflow: "login", Tally: stats.Tally{Counts: stats.Counts{OK: 20}}},
	}}})
	require.Nil(t, earlier.Series().Points[0].Sent, "the workers have not reported when requests started")
}

func TestAWorkflowThatStartsLateWithoutADependencyCountsAsLate(t *testing.T) {
	plan := load.Plan{Rate: load.PerSecond(10), Duration: 10 * time.Second}
	for _, c := range []struct {
		second int64    // when the second workflow started
		later  []string // the workflows that start after others have ended
		want   Span
	}{
		{0, nil, Span{Length: 10 * time.Second}}, {1, nil, Span{Length: 10 * time.Second}},
		{11, nil, Span{Length: 20 * time.Second, Late: 10 * time.Second}},
		{11, []string{"b"}, Span{Length: 20 * time.Second}},
	} {
		r := New(Config{Window: time.Second, Plans: map[string]load.Plan{"a": plan, "b": plan}, Later: c.later})
		r.Callbacks().Windows([]stats.Window{
			windowOf(0, 1, 1, place{"dc", "a", ""}), windowOf(c.second, 2, 1, place{"dc", "b", ""}),
		})
		r.Callbacks().Final(protocol.JobResult{State: protocol.JobCompleted})
		require.Equal(t, c.want, r.Span(r.Workflows(""), 0))
	}
}

// Load begins within a window, so one second of load touches five windows of 250 ms.
func TestTheSpanGrowsOnlyIfUsersSendAfterThePlanEnds(t *testing.T) {
	plan := load.WithUsers(load.Stage{From: 3, To: 3, For: time.Second})
	for last, want := range map[int64]time.Duration{4: time.Second, 12: 3 * time.Second} {
		r := New(Config{Window: size, Plans: map[string]load.Plan{"login": plan}})
		r.hasIterations["login"] = true
		feed := r.Callbacks()
		feed.Windows([]stats.Window{windowOf(0, 1, 1, twoParts[0]), windowOf(last, 1, 1, twoParts[0])})
		feed.Final(protocol.JobResult{State: protocol.JobCompleted})
		require.Equal(t, want, spanOf(r, 0))
	}
}

// 40 requests a second begin in the middle of a window of 250 ms, and are stopped after a second.
func TestAStoppedOrRunningJobHasTheRateOfItsPlan(t *testing.T) {
	plan := load.Plan{Rate: load.PerSecond(40), Duration: time.Minute}
	for _, c := range []struct {
		name      string
		cancelled uint64
		want      time.Duration
		planned   uint64 // the requests that are planned for the last point of the series
	}{
		{"all arrivals are accounted for", plan.Arrivals() - 40, time.Second, 5},
		{"most have waited for a connection", plan.Arrivals() - 10, time.Second, 5},
		{"some are lost", plan.Arrivals() - 100, time.Second + size/2, 10},
	} {
		r := New(Config{Window: size, Plans: map[string]load.Plan{"login": plan}})
		feed := r.Callbacks()
		for k, n := range []int{5, 10, 10, 10} {
			feed.Windows([]stats.Window{windowOf(int64(k), 1, n, twoParts[0])})
			require.InDelta(t, 40, r.Rate(), 1e-9, "after window %d", k)
		}
		feed.Windows([]stats.Window{windowOf(4, 1, 5, twoParts[0])})
		totals := stats.Counts{OK: min(40, plan.Arrivals()-c.cancelled)}
		totals.NotSent[stats.Cancelled] = c.cancelled
		feed.Final(protocol.JobResult{
			State: protocol.JobCancelled, Workflows: []protocol.WorkflowResult{{Workflow: "login", Totals: totals}},
		})
		require.Equal(t, c.want, spanOf(r, 0), c.name)
		require.Equal(t, c.planned, *r.Series().Points[1].Planned, c.name)
		require.InDelta(t, 40, r.Series().Rate(1, *r.Series().Points[1].Sent), 1e-9, c.name)
	}
}

// The windows end after a second, because the later windows are missing or would be empty.
func TestTheSpanOfAnUnfinishedJobOutlastsItsWindows(t *testing.T) {
	open := load.Plan{Rate: load.PerSecond(40), Duration: 2 * time.Second}
	users := load.WithUsers(load.Stage{From: 3, To: 3, For: 2 * time.Second})
	for name, c := range map[string]struct {
		plan          load.Plan
		state         protocol.EndState
		ok, cancelled uint64
		want          time.Duration
	}{
		"it is stopped":           {open, protocol.EndCancelled, 60, 20, 1500 * time.Millisecond},
		"the stop comes too late": {open, protocol.EndCancelled, 80, 0, 2 * time.Second},
		"another workflow fails":  {users, protocol.EndCompleted, 40, 0, 2 * time.Second},
	} {
		r := New(Config{Window: size, Plans: map[string]load.Plan{"login": c.plan}})
		for k := range int64(4) {
			r.Callbacks().Windows([]stats.Window{windowOf(k, 1, 10, twoParts[0])})
		}
		w := protocol.WorkflowResult{Workflow: "login", State: c.state, Totals: stats.Counts{OK: c.ok}}
		w.Totals.NotSent[stats.Cancelled] = c.cancelled
		r.Callbacks().Final(protocol.JobResult{State: protocol.JobCancelled, Workflows: []protocol.WorkflowResult{w}})
		require.Equal(t, c.want, spanOf(r, 0), name)
	}
}

func TestTheStartOfTheLoadIsFoundAlthoughTheTargetIsSlow(t *testing.T) {
	plan := load.Plan{Rate: load.PerSecond(40), Duration: time.Minute}
	r := New(Config{Window: size, Plans: map[string]load.Plan{"login": plan}})
	waiting := stats.Part{Workflow: "login", Tally: stats.Tally{Counts: stats.Counts{Started: 5}}}
	r.Callbacks().Windows([]stats.Window{{K: firstWindow, Revision: 1, Parts: []stats.Part{waiting}}})
	require.Equal(t, size/2, spanOf(r, 0))
	require.InDelta(t, 40, r.Rate(), 1e-9)
}

// The load begins in the middle of a window, and so touches five windows.
func TestThroughputOfAHealthyTargetEqualsThePlannedRate(t *testing.T) {
	for _, plan := range []load.Plan{
		{Rate: load.PerSecond(40), Duration: time.Second},
		load.WithUsers(load.Stage{From: 3, To: 3, For: time.Second}),
	} {
		r := New(Config{Window: size, Plans: map[string]load.Plan{"login": plan}, WarmUp: 2 * size})
		feed := r.Callbacks()
		for k, n := range []int{5, 10, 10, 10, 5} {
			feed.Windows([]stats.Window{windowOf(int64(k), 1, n, twoParts[0])})
		}
		feed.Final(protocol.JobResult{State: protocol.JobCompleted})
		require.InDelta(t, 40, r.Throughput(), 1e-9)
		require.InDelta(t, 40, float64(r.Measured().Of("", "").Counts.Sent())/spanOf(r, 2*size).Seconds(), 1e-9)
	}
}
