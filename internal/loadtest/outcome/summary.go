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
	cut          *cut // nil unless Result has only the measured requests: see measuredPart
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
	planned, rate, throughput := fmt.Sprintf(" of %d planned", sum.Planned), "", 0.0
	absent := absenceIn(e.Result, []stats.Line{e.Result.Books.Sum})
	if e.Result.HasIterations() || absent.lost > 0 {
		planned = "" // an iteration sends as many as its steps allow, and absent users had no planned requests
	}
	if e.Course != nil && e.span() > 0 {
		rate = ", " + results.RateText(perSecond(n.Sent(), e.span()))
		throughput = e.throughput()
	}
	fmt.Fprintf(b, "  %-16s %d%s%s\n", "requests sent", n.Sent(), planned, rate)
	if throughput > 0 {
		fmt.Fprintf(b, "  %-16s %s with a response\n", "throughput", results.RateText(throughput))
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
	n := &all.counts
	rate := ""
	if e.Course != nil && e.iterationSpan() > 0 {
		rate = ", " + results.RateText(perSecond(n.Sent(), e.iterationSpan()))
	}
	fmt.Fprintf(b, "  %-16s %d of %d planned%s: %d ok, %d failed", "iterations", n.Sent(), all.planned, rate, n.OK,
		n.Errors())
	if n.Interrupted > 0 {
		fmt.Fprintf(b, ", %d interrupted", n.Interrupted)
	}
	b.WriteString("\n")
	if all.hasPauses() {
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
	causes = withOutcome(causes, outcome)
	if len(causes) == 1 && outcome == stats.OK && (causes[0].Status == 200 || causes[0].Status == 0) {
		return // the normal case
	}
	for i, cause := range causes {
		if i == maxCauses {
			fmt.Fprintf(b, "    and %d more causes\n", len(causes)-i)
			break
		}
		fmt.Fprintf(b, "    %d x %s\n", cause.Count, results.OneLine(cause.String()+example(cause)))
	}
}

// example returns an error's text if it adds something to the cause.
func example(c stats.Cause) string {
	if c.Example == "" || c.Example == c.String() {
		return ""
	}
	return " (" + c.Example + ")"
}

func withOutcome(causes stats.Causes, outcome stats.Outcome) stats.Causes {
	return slices.DeleteFunc(slices.Clone(causes), func(c stats.Cause) bool { return c.Outcome != outcome })
}

// causesText returns the causes of the given outcomes in one line.
func causesText(causes stats.Causes, outcomes ...stats.Outcome) string {
	var parts []string
	for _, cause := range causes {
		if slices.Contains(outcomes, cause.Outcome) {
			parts = append(parts, fmt.Sprintf("%d x %s", cause.Count, cause))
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
	var text strings.Builder
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "  workflow\tstate\tsent\tok\tfailed\tno response\tp50\tp99\t")
	for _, end := range ends {
		w := e.resultOf(end.name)
		if w == nil {
			fmt.Fprintf(table, "  %s\t%s\t\t\t\t\t\t\t%s\n", results.OneLine(end.name), end.state,
				results.OneLine(end.message))
			continue
		}
		requests := w.InRequests()
		p50, p99 := quantilesText(&requests.Measures.Latency)
		tableRow(table, end.name, end.state, requests.Counts, p50, p99, requests.Causes, end.message)
		for i := range w.Steps {
			s := &w.Steps[i]
			p50, p99 := quantilesText(&s.Service)
			tableRow(table, "  "+s.Name, "", s.Counts, p50, p99, s.Causes, "")
		}
		for _, dc := range w.Datacenters {
			if verbose && dc.Datacenter != LocalDatacenter || showDatacenters(w) {
				counts, causes := w.RequestsIn(dc.Datacenter)
				tableRow(table, "  in "+dc.Datacenter, dc.State.String(), counts, "", "", causes, dc.Error)
			}
		}
	}
	_ = table.Flush() // writing to memory cannot fail
	for line := range strings.Lines("\n" + text.String()) {
		b.WriteString(strings.TrimRight(line, " \n") + "\n")
	}
}

func quantilesText(s *stats.Sketch) (p50, p99 string) {
	if s.Count() == 0 {
		return "", ""
	}
	return Duration(s.Quantile(0.5)), Duration(s.Quantile(0.99))
}

func tableRow(
	table *tabwriter.Writer, name, state string, n stats.Counts, p50, p99 string, causes stats.Causes, message string,
) {
	notes := causesText(causes.Explain(n), stats.Failed, stats.Unknown, stats.NotSent)
	if message != "" {
		notes = strings.TrimPrefix(notes+"; "+message, "; ")
	}
	fmt.Fprintf(table, "  %s\t%s\t%d\t%d\t%d\t%d\t%s\t%s\t%s\n", results.OneLine(name), state, n.Sent(), n.OK,
		n.Failed, n.Unknown, p50, p99, results.OneLine(notes))
}

// showDatacenters reports whether something went wrong in one of several datacenters.
func showDatacenters(w *protocol.WorkflowResult) bool {
	return len(w.Datacenters) > 1 && slices.ContainsFunc(w.Datacenters, func(dc protocol.DatacenterEnd) bool {
		wrong := dc.State != protocol.EndCompleted && dc.State != protocol.EndUnknown
		return wrong || dc.Error != "" || dc.Totals.OK < dc.Totals.Planned()
	})
}

func (e *Ending) resultOf(workflow string) *protocol.WorkflowResult {
	for i := range e.Result.Workflows {
		if e.Result.Workflows[i].Workflow == workflow {
			return &e.Result.Workflows[i]
		}
	}
	return nil
}

// thresholds shows the thresholds that the user has stated; verbose adds the defaults.
func (e *Ending) thresholds(b *strings.Builder, verbose bool) {
	var text strings.Builder
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	for _, t := range e.Thresholds {
		if t.Default && !verbose {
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
		fmt.Fprintf(table, "    %s %s\t%s\t%s\n", mark, results.OneLine(t.Condition()), t.Seen, margin)
	}
	_ = table.Flush() // writing to memory cannot fail
	if text.Len() > 0 {
		b.WriteString("\n  thresholds\n")
	}
	for line := range strings.Lines(text.String()) {
		b.WriteString(strings.TrimRight(line, " \n") + "\n")
	}
}

// clock converts a time of a job's clock.
func clock(unixNano int64) time.Time { return time.Unix(0, unixNano).UTC() }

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
