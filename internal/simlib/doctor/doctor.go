package doctor

import (
	"context"
	"fmt"
	"strings"

	"github.com/windtunnel/windtunnel/internal/simlib/vet"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/trace"
)

// Times is the number of runs of the seed in each process.
const Times = 10

// Case describes what to examine.
type Case struct {
	Name     string
	Body     func(*check.Run)
	Strategy explore.Strategy
	Seed     uint64
	// Args are the arguments for starting this program again, such that it calls explore.RerunRequested and runs the
	// scenario on request.
	Args []string
}

// Diagnosis explains why a seed has several traces.
type Diagnosis struct {
	Divergence explore.Divergence
	// Cause is the kind of nondeterminism; empty if only the position is known.
	Cause vet.Cause
	// Observed says that runs have shown the Cause. Otherwise it is a candidate, which the code only suggests.
	Observed bool
	// What names the API that the code uses at Place, such as "crypto/rand"; empty if only the Cause is known.
	What string
	// Place is a position in the code, as file:line. It is the position of the cause if that was found, and otherwise
	// of the code that caused the first event at which the traces differ. It is empty if no user code was on the stack.
	Place    string
	Stack    []check.Place // at the event, innermost first
	Evidence []string      // sentences
}

// Diagnose runs a case repeatedly. It returns nil if all runs had the same trace.
func Diagnose(ctx context.Context, c Case) (*Diagnosis, error) {
	r, err := c.repeat(ctx)
	if err != nil || r.agree() {
		return nil, err
	}
	d := &Diagnosis{Divergence: explore.Divergence{Scenario: c.Name, Seed: c.Seed, Event: -1}}
	step, err := c.locate(ctx, r, d)
	if err != nil {
		return nil, err
	}
	d.Evidence = r.evidence()
	if err := c.controlCryptoRand(ctx, r, d); err != nil {
		return nil, err
	}
	if !d.Observed {
		d.setCause(c.findSuspects(r, d.Stack), c.foreignGoroutines(d, step))
		d.Observed = d.Cause == vet.SharedState // The doctor suspects it only if the pattern of the runs shows it.
	}
	return d, nil
}

// setCause sets the cause and its place. near has the suspicious lines near the stack, the most convincing first.
// foreign has the goroutines that were seen in the run, but are not tasks of the simulator.
func (d *Diagnosis) setCause(near []suspect, foreign []foreignGoroutine) {
	for _, g := range foreign {
		d.addEvidence("while it ran, a goroutine was there that is no task: started by %s at %s", g.function, g.place)
	}
	switch {
	case len(foreign) > 0 && (len(near) == 0 || near[0].cause == vet.Goroutine):
		d.Cause = vet.Goroutine // the goroutine was observed in the run, not only found in the source
		d.Place = foreign[0].place
	case len(near) > 0:
		d.Cause, d.Place, d.What = near[0].cause, near[0].place, near[0].what
	}
	for _, s := range near[:min(len(near), 4)] {
		d.addEvidence("%s: %s", s.place, s.message)
	}
	if d.Place == "" && len(d.Stack) > 0 {
		d.Place = d.Stack[0].Short
	}
}

func (d *Diagnosis) addEvidence(format string, args ...any) {
	d.Evidence = append(d.Evidence, fmt.Sprintf(format, args...))
}

// String returns the diagnosis as text for the user.
func (d *Diagnosis) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s\n", d.Divergence.Error())
	what := string(d.Cause)
	if d.What != "" {
		what = fmt.Sprintf("%s (%s)", d.What, d.Cause)
	}
	switch {
	case d.Observed && d.Cause == vet.SharedState: // the runs do not show which state
		fmt.Fprintf(&b, "cause: %s; a candidate is at %s\n", d.Cause, orUnknown(d.Place))
	case d.Observed:
		fmt.Fprintf(&b, "cause: %s, at %s\n", what, orUnknown(d.Place))
	case d.Cause != "":
		fmt.Fprintf(&b, "the cause is not known; a candidate is %s, at %s\n", what, orUnknown(d.Place))
	default:
		fmt.Fprintf(&b, "the cause is not known; the code is at %s\n", orUnknown(d.Place))
	}
	for _, sentence := range d.Evidence {
		fmt.Fprintf(&b, "  %s\n", sentence)
	}
	if len(d.Stack) > 0 {
		b.WriteString("the code at that event:\n")
	}
	for _, place := range d.Stack[:min(len(d.Stack), 8)] {
		fmt.Fprintf(&b, "  %s %s\n", place.Short, place.Function)
	}
	return b.String()
}

func orUnknown(place string) string {
	if place == "" {
		return "an unknown place"
	}
	return place
}

// events returns the events without the log lines, which do not identify a run.
func events(all []trace.Event) []trace.Event {
	var kept []trace.Event
	for i := range all {
		if all[i].Kind != trace.Log {
			kept = append(kept, all[i])
		}
	}
	return kept
}
