package outcome

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/internal/base/redact"
	"github.com/windtunnel/windtunnel/internal/loadtest/results"
	"github.com/windtunnel/windtunnel/internal/loadtest/series"
)

// Ending is everything known about a job that has ended, or whose end will remain unknown.
type Ending struct {
	Result      *protocol.JobResult
	Status      protocol.JobStatus // the newest status, with the reasons why workflows ended
	Thresholds  []results.Threshold
	Interrupted bool               // the user did not want to wait for the result
	Aborted     *results.Threshold // the run was cancelled since this one was crossed
	ByInterim   bool               // Aborted was crossed by interim totals, which may lack some workers
	Unguarded   bool               // it was cancelled since its aborting thresholds could not be checked

	// What only the client knows, for results.json.
	Started    time.Time
	Windtunnel string // the client's version
	Plan       []results.Plan
	WarmUp     time.Duration
	Course     *series.Recorder

	// Highest is what a search for the highest rate has found; nil without a search. The other fields then describe
	// the search's best step.
	Highest *results.HighestRate

	limitsErrors bool // a threshold limits the errors of the whole job; set by Judge
	cut          cut  // zero unless Result has only the measured requests: see measuredPart
}

// Summary returns the result as text, without VerdictLine. It is short if everything went well; verbose adds the
// internals.
func (e *Ending) Summary(verbose bool) string {
	var b strings.Builder
	if e.Highest != nil {
		e.highest(&b)
		if !verbose {
			return b.String()
		}
		b.WriteString("\n")
	}
	r := e.Result
	incomplete := ""
	if !r.State.Terminal() || r.Books.Incomplete(r.State == protocol.JobPartial) {
		incomplete = ", with an incomplete result"
	}
	fmt.Fprintf(&b, "%s %s after %.1fs%s (job %s)\n", results.OneLine(r.Name), r.State, r.Elapsed.Seconds(),
		incomplete, r.Job)
	if r.Message != "" {
		fmt.Fprintf(&b, "  %s\n", results.OneLine(r.Message))
	}
	b.WriteString("\n")
	for _, note := range e.Document().MeasuredNotes() {
		fmt.Fprintf(&b, "  %s\n", note)
	}
	shown := cmp.Or(e.measuredPart(), e)
	shown.requests(&b)
	shown.responseTimes(&b, verbose)
	shown.iterationLines(&b)
	e.traffic(&b)
	shown.workflows(&b, verbose)
	e.thresholds(&b, verbose)
	e.problems(&b)
	if verbose {
		e.internals(&b)
	}
	return b.String()
}

// requests shows what happened to the planned requests, counting each once.
func (e *Ending) requests(b *strings.Builder) {
	sum, requests := sumOf(e.Result), e.Result.InRequests()
	n := &sum.Applied
	planned := fmt.Sprintf(" of %d planned", sum.Planned)
	absent := absenceIn(e.Result, []stats.Line{e.Result.Books.Sum})
	if e.Result.HasIterations() || absent.lost > 0 {
		planned = "" // an iteration sends as many as its steps allow, and absent users had no planned requests
	}
	fmt.Fprintf(b, "  %-16s %d%s%s\n", "requests sent", n.Sent(), planned, rateOf(n.Sent(), e.span()))
	if e.span() > 0 && e.throughput() > 0 {
		fmt.Fprintf(b, "  %-16s %s with a response\n", "throughput", results.RateText(e.throughput()))
	}
	e.changes(b)
	for _, plan := range e.Plan {
		// With a fixed number of iterations, a slow target gets them later, but not fewer.
		if plan.Closed && plan.Planned == 0 {
			fmt.Fprintf(b, "  %-16s %s: %s; a slow target gets fewer\n", "closed model", results.OneLine(plan.Workflow),
				plan.Load)
		}
	}
	if absent.lost > 0 {
		fmt.Fprintf(b, "  %-16s %v\n", "users not run", absent)
	}
	causes := requests.Causes.Explain(*n)
	for _, row := range []struct {
		name    string
		outcome stats.Outcome
		n       uint64
	}{
		{"ok", stats.OK, n.OK}, {"failed", stats.Failed, n.Failed}, {"no response", stats.Unknown, n.Unknown},
	} {
		if row.n > 0 || row.outcome != stats.Unknown {
			fmt.Fprintf(b, "  %-16s %d%s\n", row.name, row.n, shareOf(row.n, n.Measured()))
			causeLines(b, causes, row.outcome)
		}
	}
	if n.Interrupted > 0 {
		fmt.Fprintf(b, "  %-16s %d were in flight when the load was stopped; they are no errors\n", "interrupted",
			n.Interrupted)
	}
	if n := sum.NotSentTotal(); n > 0 {
		fmt.Fprintf(b, "  %-16s %d%s\n", "not sent", n, shareOf(n, sum.Planned))
		causeLines(b, causes, stats.NotSent)
		for reason, n := range sum.NotSentByReason() {
			if n > 0 && reason != stats.NoResources { // causeLines has shown NoResources in more detail
				fmt.Fprintf(b, "    %d x %s\n", n, e.reasonText(reason))
			}
		}
	}
	e.discrepancies(b, &sum)
}

// discrepancies shows what else a target received, or may have.
func (e *Ending) discrepancies(b *strings.Builder, sum *stats.Line) {
	more := "more"
	if e.Result.HasIterations() {
		more = "more iterations" // The unreported load of a lost worker is known only in iterations.
	}
	for _, row := range []struct {
		n    uint64
		text string
	}{
		{sum.Refused.Sent(), "%d " + more +
			" were sent by workers that were given up; their results are not in these figures"},
		{sum.Unknown, "up to %d " + more + " may have been sent: their worker did not report them"},
		{sum.Missing, "%d " + more + " are missing in the results"},
		{sum.Excess, "%d " + more + " than planned were sent"},
		{sum.Applied.Followed, "%d more were sent to follow redirects"},
		{sum.Applied.Resent, "%d were sent again: certainly unprocessed, or as http.retries asks"},
	} {
		if row.n > 0 {
			fmt.Fprintf(b, "  "+row.text+"\n", row.n)
		}
	}
}

// iterationLines shows how often users went through their steps, and how long that took.
func (e *Ending) iterationLines(b *strings.Builder) {
	all, any := iterationsOf(e.Result, "")
	if !any {
		return
	}
	n, rate := &all.counts, ""
	if e.Course != nil {
		rate = rateOf(n.Sent(), e.Course.IterationSpan(e.cut.warmUp))
	}
	fmt.Fprintf(b, "  %-16s %d of %d planned%s: %d ok, %d failed", "iterations", n.Sent(), all.planned, rate, n.OK,
		n.Errors())
	if n.Interrupted > 0 {
		fmt.Fprintf(b, ", %d interrupted", n.Interrupted)
	}
	b.WriteString("\n")
	if all.active.Count() > 0 && all.active.Mean() < all.takes.Mean()*9/10 { // pauses took more than 10 %
		timesLine(b, "  with pauses", &all.takes)
		timesLine(b, "  without pauses", &all.active)
	} else {
		timesLine(b, "  duration", &all.takes)
	}
}

// reasonText describes why requests were not sent.
func (e *Ending) reasonText(r stats.Reason) string {
	switch r {
	case stats.NotStarted:
		return "too many requests were in flight already"
	case stats.CutOff:
		if len(e.Status.Changes) > 0 {
			return "a change of the load reached their worker too late, or its manager did not respond"
		}
		return "the worker stopped, because its manager did not respond"
	case stats.Cancelled:
		if len(e.Status.Changes) > 0 {
			return "the job ended first, or a change of the load reached their worker too late"
		}
		return "the job ended first"
	case stats.WorkerLost:
		return "the worker was lost, and no other had taken over yet"
	case stats.NotRun:
		return "never started"
	}
	return r.String()
}

// maxCauses is how many causes of one outcome are shown; results.json has all.
const maxCauses = 8

// causeLines shows the causes of an outcome, the most frequent first.
func causeLines(b *strings.Builder, causes stats.Causes, outcome stats.Outcome) {
	causes = slices.DeleteFunc(slices.Clone(causes), func(c stats.Cause) bool { return c.Outcome != outcome })
	if len(causes) == 1 && outcome == stats.OK && (causes[0].Status == 200 || causes[0].Status == 0) {
		return // the normal case
	}
	for i, cause := range causes {
		if i == maxCauses {
			fmt.Fprintf(b, "    and %d more causes\n", len(causes)-i)
			break
		}
		text := cause.String()
		if cause.Example != "" && cause.Example != text {
			text += " (" + cause.Example + ")"
		}
		fmt.Fprintf(b, "    %d x %s\n", cause.Count, results.OneLine(redact.New().Hide(text)))
	}
}

// causesText returns in one line why requests have failed, have no response or were not sent.
func causesText(causes stats.Causes, of stats.Counts) string {
	var parts []string
	for _, c := range causes.Explain(of) {
		if c.Outcome == stats.Failed || c.Outcome == stats.Unknown || c.Outcome == stats.NotSent {
			parts = append(parts, fmt.Sprintf("%d x %s", c.Count, c))
		}
	}
	if len(parts) > maxCauses {
		parts = append(parts[:maxCauses], "...")
	}
	return results.OneLine(strings.Join(parts, ", "))
}

// responseTimes shows quantiles, if anything was measured.
func (e *Ending) responseTimes(b *strings.Builder, verbose bool) {
	requests := e.Result.InRequests()
	timesLine(b, "response time", &requests.Measures.Latency)
	timesLine(b, "  without delay", &requests.Measures.Service)
	phases(b, &requests, verbose)
	timesLine(b, "generator delay", &requests.Measures.SendLag)
}

// timesLine shows the quantiles of a distribution, if anything was measured.
func timesLine(b *strings.Builder, name string, s *stats.Sketch) {
	if s.Count() > 0 {
		fmt.Fprintf(b, "  %-16s p50 %-7s p90 %-7s p95 %-7s p99 %-7s max %s\n", name, Duration(s.Quantile(0.5)),
			Duration(s.Quantile(0.9)), Duration(s.Quantile(0.95)), Duration(s.Quantile(0.99)), Duration(s.Max()))
	}
}

// traffic shows data and connections, if they were counted.
func (e *Ending) traffic(b *strings.Builder) {
	requests := e.Result.InRequests()
	n := &requests.Counts
	if n.BytesSent+n.BytesReceived > 0 {
		fmt.Fprintf(b, "  %-16s sent %s, received %s\n", "data", Bytes(n.BytesSent), Bytes(n.BytesReceived))
	}
	if n.Connected+n.Reused > 0 {
		fmt.Fprintf(b, "  %-16s %d new, reused for %d requests\n", "connections", n.Connected, n.Reused)
	}
}

// Bytes formats a number of bytes with a decimal unit.
func Bytes(n uint64) string {
	value, unit := float64(n), "B"
	for _, next := range []string{"kB", "MB", "GB", "TB"} {
		if value < 999.5 { // it would be shown as 1e+03
			break
		}
		value, unit = value/1000, next
	}
	return fmt.Sprintf("%.3g %s", value, unit)
}

// workflows shows each workflow, if there are several, and its datacenters, if something went wrong in one.
func (e *Ending) workflows(b *strings.Builder, verbose bool) {
	ends := e.ends()
	show := verbose || len(ends) > 1
	for i := range e.Result.Workflows {
		show = show || showDatacenters(&e.Result.Workflows[i]) || len(e.Result.Workflows[i].Steps) > 0
	}
	if !show {
		return
	}
	rows := []string{"  workflow\tstate\tsent\tok\tfailed\tno response\tp50\tp99\t"}
	add := func(name, state string, n stats.Counts, times *stats.Sketch, causes stats.Causes, message string) {
		notes, quantiles := causesText(causes, n), "\t"
		if message != "" {
			notes = strings.TrimPrefix(notes+"; "+message, "; ")
		}
		if times.Count() > 0 {
			quantiles = Duration(times.Quantile(0.5)) + "\t" + Duration(times.Quantile(0.99))
		}
		rows = append(rows, fmt.Sprintf("  %s\t%s\t%d\t%d\t%d\t%d\t%s\t%s", results.OneLine(name), state, n.Sent(),
			n.OK, n.Failed, n.Unknown, quantiles, results.OneLine(notes)))
	}
	for _, end := range ends {
		w := e.resultOf(end.Name)
		if w == nil {
			rows = append(rows, fmt.Sprintf("  %s\t%s\t\t\t\t\t\t\t%s", results.OneLine(end.Name), end.State,
				results.OneLine(end.Message)))
			continue
		}
		requests := w.InRequests()
		add(end.Name, end.State, requests.Counts, &requests.Measures.Latency, requests.Causes, end.Message)
		for i := range w.Steps {
			s := &w.Steps[i]
			add("  "+s.Name, "", s.Counts, &s.Service, s.Causes, "")
		}
		for _, dc := range w.Datacenters {
			if verbose && dc.Datacenter != LocalDatacenter || showDatacenters(w) {
				counts, causes := w.RequestsIn(dc.Datacenter)
				add("  in "+dc.Datacenter, dc.State.String(), counts, &stats.Sketch{}, causes, dc.Error)
			}
		}
	}
	writeTable(b, "\n", rows)
}

// showDatacenters reports whether something went wrong in one of several datacenters.
func showDatacenters(w *protocol.WorkflowResult) bool {
	return len(w.Datacenters) > 1 && slices.ContainsFunc(w.Datacenters, func(dc protocol.DatacenterEnd) bool {
		wrong := dc.State != protocol.EndCompleted && dc.State != protocol.EndUnknown
		return wrong || dc.Error != "" || dc.Totals.OK < dc.Totals.Planned()
	})
}

// thresholds shows the thresholds that the user has stated, and the default on errors; verbose adds the others.
func (e *Ending) thresholds(b *strings.Builder, verbose bool) {
	var rows []string
	for _, t := range e.Thresholds {
		if t.IsMinor() && !verbose {
			continue
		}
		mark, margin := "✓", ""
		switch {
		case t.Accepted:
			mark = "!"
		case t.Undecided:
			mark = "?"
		case t.Crossed:
			mark = "✗"
		}
		if note := t.Note(); note != "" {
			margin = "(" + note + ")"
		}
		rows = append(rows, fmt.Sprintf("    %s %s\t%s\t%s", mark, results.OneLine(t.Condition()), t.Seen, margin))
	}
	if len(rows) > 0 {
		writeTable(b, "\n  thresholds\n", rows)
	}
}

// writeTable writes a heading, and then rows whose tab-separated cells it aligns.
func writeTable(b *strings.Builder, heading string, rows []string) {
	var text strings.Builder
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, strings.Join(rows, "\n"))
	_ = table.Flush() // writing to memory cannot fail
	b.WriteString(heading)
	for line := range strings.Lines(text.String()) {
		b.WriteString(strings.TrimRight(line, " \n") + "\n")
	}
}

// clock converts a time of a job's clock.
func clock(unixNano int64) time.Time { return time.Unix(0, unixNano).UTC() }

// rateOf returns n as a rate, after a comma. It is empty without a span.
func rateOf(n uint64, span time.Duration) string {
	if span <= 0 {
		return ""
	}
	return ", " + results.RateText(perSecond(n, span))
}

// shareOf returns n as a percentage of all, in parentheses.
func shareOf(n, all uint64) string {
	if all == 0 {
		return ""
	}
	return fmt.Sprintf(" (%.4g%%)", 100*float64(n)/float64(all))
}

// Duration formats a duration with two or three digits, for comparison.
func Duration(d time.Duration) string {
	switch {
	case d >= 10*time.Second:
		return fmt.Sprintf("%.1fs", d.Seconds())
	case d >= time.Second:
		return fmt.Sprintf("%.2fs", d.Seconds())
	case d >= 10*time.Millisecond:
		return fmt.Sprintf("%.0fms", ms(d))
	default:
		return fmt.Sprintf("%.2fms", ms(d))
	}
}
