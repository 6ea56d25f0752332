package incidents

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/core/incident"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/internal/base/textfmt"
	"github.com/windtunnel/windtunnel/internal/loadtest/results"
)

func seconds(d time.Duration) string { return fmt.Sprintf("%.1f s", d.Seconds()) }

// Describe returns what has happened, and how the script differs from it.
func (in *Incident) Describe() string {
	var b strings.Builder
	r, workers, least := &in.Record, 0, ""
	for _, d := range r.Datacenters {
		workers += int(d.Workers)
		if d.Workers == 0 || in.older {
			least = "at least "
		}
	}
	fmt.Fprintf(&b, "job %s: %s, %s; after %s: %v\n", results.OneLine(in.Job),
		textfmt.Plural(len(r.Datacenters), "datacenter"), least+textfmt.Plural(workers, "worker"),
		seconds(in.Elapsed.Duration()), in.Outcome())
	events := slices.Clone(r.Events)
	slices.SortStableFunc(events, func(a, b incident.Event) int { return cmp.Compare(a.From, b.From) })
	for _, e := range events {
		fmt.Fprintf(&b, "  %s\n", results.OneLine(describeEvent(e)))
	}
	if len(events) == 0 {
		b.WriteString("  no events, so the runs have no faults\n")
	}
	if r.Omitted > 0 {
		fmt.Fprintf(&b, "  and %d more, which the record does not have\n", r.Omitted)
	}
	if in.older {
		b.WriteString("this result has no incident record: sizes and times are estimates, " +
			"and what happened to gates and managers is unknown\n")
	} else if r.Partial {
		b.WriteString("an older gate had this job: the events of that time are unknown\n")
	}
	if notes := in.Script().Notes; len(notes) > 0 {
		fmt.Fprintf(&b, "scaled down: %s\n", strings.Join(notes, "; "))
	}
	return b.String()
}

func describeEvent(e incident.Event) string {
	when := "at " + seconds(e.From.Duration())
	if e.Ongoing {
		when = "since " + seconds(e.From.Duration())
	} else if e.Until > e.From {
		when = fmt.Sprintf("from %.1f to %s", e.From.Duration().Seconds(), seconds(e.Until.Duration()))
	}
	text := when + ": " + string(e.Kind)
	if e.Worker != "" {
		text += ": " + e.Worker
	}
	if e.Datacenter != "" {
		text += " in " + e.Datacenter
	}
	return text
}

// Outcome is what can be compared of a real job and a smaller one. It is zero for a job that has not ended.
type Outcome struct {
	State     protocol.JobState
	Complete  bool // every planned request is accounted for
	Successor bool // a worker has run the rest of another one's load
}

// Outcome returns that of the real job.
func (in *Incident) Outcome() Outcome {
	if !in.state().Terminal() {
		return Outcome{}
	}
	return Outcome{in.state(), in.Complete, in.hadSuccessor()}
}

func (in *Incident) hadSuccessor() bool {
	return slices.ContainsFunc(in.Record.Events, func(e incident.Event) bool {
		return e.Kind == incident.SuccessorOpened
	})
}

// String describes the outcome. That is also the coverage state of the runs that have it.
func (o Outcome) String() string {
	if !o.State.Terminal() {
		return "not ended"
	}
	text := o.State.String()
	if o.Successor {
		text += " with a successor"
	}
	if o.Complete {
		return text + ", all requests accounted for"
	}
	return text + ", some requests unaccounted for"
}

// Compare says whether a search has had the incident's outcome. reached counts its runs by their coverage states.
func (in *Incident) Compare(runs int, reached map[string]int) string {
	if runs == 0 {
		return ""
	}
	var b strings.Builder
	own := in.Outcome()
	same := reached[own.String()]
	fmt.Fprintf(&b, "%d of %s had the incident's outcome: %v\n", same, textfmt.Plural(runs, "run"), own)
	all := []Outcome{{}}
	for state := protocol.JobCompleted; state.Known(); state++ {
		for flags := range 4 {
			all = append(all, Outcome{state, flags&1 == 0, flags&2 != 0})
		}
	}
	for _, o := range all {
		n := reached[o.String()]
		runs -= n
		if n > 0 && o != own {
			fmt.Fprintf(&b, "  %d had another: %v\n", n, o)
		}
	}
	if runs > 0 {
		fmt.Fprintf(&b, "  %d failed a check before the job had an outcome\n", runs)
	} else if same == 0 {
		b.WriteString("the search has not reproduced the incident: its cause may be outside the record\n")
	}
	b.WriteString("the runs vary schedules and timings around the incident; none is an exact replay\n")
	return b.String()
}
