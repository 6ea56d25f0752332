package outcome

import (
	"fmt"
	"strings"

	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/internal/loadtest/results"
)

// problems shows what makes the result worse: lost workers, crossed thresholds.
func (e *Ending) problems(b *strings.Builder) {
	var lines []string
	add := func(format string, args ...any) { lines = append(lines, results.OneLine(fmt.Sprintf(format, args...))) }
	if e.Result.Extended > 0 {
		add("the deadline was extended by %v", e.Result.Extended)
	}
	for _, l := range e.Result.Lost {
		worker, next := l.Worker, l.Next+" took over"
		if l.Next == "" {
			next = "no other worker took over: what was left of its load was not sent"
		}
		if l.Stream.Datacenter != LocalDatacenter {
			worker += " in " + l.Stream.Datacenter
		}
		add("worker %s was lost at %s%s; %s; %s", worker,
			clock(l.At).Format("15:04:05"), because(l.Why), e.uncounted(l), next)
	}
	for _, o := range e.Result.Clocks {
		add("%v; the measurements are corrected for that", o)
	}
	_, reason := e.verdict()
	if why := e.noSuccess(); why != "" && why != reason && e.Result.State.Terminal() {
		add("%s", why)
	}
	for i := range e.Thresholds {
		if t := &e.Thresholds[i]; t.Crossed && t.Meaning != "" && explain(t) != reason {
			add("%s", explain(t))
		}
	}
	if len(lines) > 0 {
		fmt.Fprintf(b, "\n  %s\n", strings.Join(lines, "\n  "))
	}
}

// internals shows details that explain the figures to readers who know the system.
func (e *Ending) internals(b *strings.Builder) {
	r := e.Result
	fmt.Fprintf(b, "\n  revision %d, quantiles ±1 %% of %.1f %% of the windows\n", r.Revision,
		100*r.Books.Share.Fraction())
	fmt.Fprintf(b, "  not in the live view: %d requests; late entries: %d\n", e.unwindowed(), r.LateEntries)
	for _, l := range r.Lost {
		fmt.Fprintf(b, "  %s: shard %d, attempt %d, counted through entry %d\n", results.OneLine(l.Worker),
			l.Stream.Shard, l.Stream.Attempt, l.Last)
	}
}

// because formats a reason for the end of a line; it is empty if there is none.
func because(why string) string {
	if why == "" {
		return ""
	}
	return ": " + results.OneLine(why)
}

// uncounted describes what a lost worker sent without being counted. The gate knows that in arrivals.
func (e *Ending) uncounted(l protocol.LostStream) string {
	unit := "requests"
	if _, has := iterationsOf(e.Result, l.Stream.Workflow); has {
		unit = "iterations"
	}
	switch {
	case l.Answered && l.Refused.Sent() == 0:
		return "all that it sent is counted"
	case l.Answered:
		return fmt.Sprintf("it sent %d more %s than are counted", l.Refused.Sent(), unit)
	case l.Uncounted:
		return "it may have sent more requests than are counted, without a limit: users have no rate"
	}
	return fmt.Sprintf("it may have sent up to %d more %s than are counted", l.AtMost, unit)
}
