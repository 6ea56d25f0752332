package incidents

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/core/incident"
	"github.com/windtunnel/windtunnel/internal/base/textfmt"
	"github.com/windtunnel/windtunnel/internal/loadtest/results"
)

func seconds(d time.Duration) string { return fmt.Sprintf("%.1f s", d.Seconds()) }

// Describe returns what has happened during a real job, and how the scaled-down Script that the simulator runs differs
// from that.
func (in *Incident) Describe() string {
	var b strings.Builder
	r, workers, least := &in.Record, 0, ""
	for _, d := range r.Datacenters {
		workers += int(d.Workers)
		if d.Workers == 0 || in.estimated {
			least = "at least "
		}
	}
	fmt.Fprintf(&b, "job %s: %s, %s; after %s: %v%s\n", results.OneLine(in.Job),
		textfmt.Plural(len(r.Datacenters), "datacenter"), least+textfmt.Plural(workers, "worker"),
		seconds(in.Elapsed.Duration()), in.Outcome(), in.describeShare())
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
	if in.estimated {
		b.WriteString("this result has no incident record: sizes and times are estimates, " +
			"and what happened to gates and managers is unknown\n")
	} else if r.Partial {
		b.WriteString("an earlier gate had this job: the events of that time are unknown\n")
	} else if r.Revision == 0 {
		b.WriteString("an earlier gate kept this record: it lacks the queue, stalls, idle workers and the load sent\n")
	}
	if notes := in.Script().Notes; len(notes) > 0 {
		fmt.Fprintf(&b, "scaled down: %s\n", strings.Join(notes, "; "))
	}
	return b.String()
}

// describeShare returns the share of its load that the job has sent, if that is known.
func (in *Incident) describeShare() string {
	share, known := in.sentShare()
	if !known {
		return ""
	}
	return fmt.Sprintf("; %.1f %% of its load was sent", math.Floor(1000*share)/10)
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
