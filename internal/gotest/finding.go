package gotest

import (
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/windtunnel/windtunnel/sim/explore"
)

// Kind says what a failure is. Those that are most likely faults of the program come first.
type Kind int

// The kinds of failures. A crash or a race in a test's own code comes late: it is a fault of the test, or follows from
// another one.
const (
	Crash Kind = iota
	Race
	Broken // an assertion or an invariant
	Deadlock
	Leak // a goroutine that is still there when the test has ended
	NoEnd
	TestRace
	TestCrash
	WrongResult
	Timing // it needs a goroutine that is late while timers fire
)

func (k Kind) String() string {
	names := [...]string{
		"crash", "data race", "broken invariant", "deadlock", "leak", "no end", "data race in test code",
		"crash in test code", "wrong result", "depends on timing",
	}
	if k < 0 || int(k) >= len(names) {
		return fmt.Sprintf("kind %d", int(k))
	}
	return names[k]
}

// MarshalText writes the kind as its name.
func (k Kind) MarshalText() ([]byte, error) { return []byte(k.String()), nil }

// KindOf classifies a failure. choices are those that it needs, or nil if they are not known.
func KindOf(f *explore.Failure, choices explore.Choices) Kind {
	s := symptomOf(f)
	crash := s == panics || s == fatalError || s == callPanics || s == processCrashes
	switch {
	case NeedsLongDelay(choices): // correct code may have a shorter time limit
		return Timing
	case f.Blocked, s == outOfSteps:
		return NoEnd
	case f.Invariant:
		return Broken
	case s == deadlock, s == callHangs:
		return Deadlock
	case s == leak, s == callsLeak:
		return Leak
	case s == dataRace && InTestCode(f):
		return TestRace
	case s == dataRace:
		return Race
	case crash && !InTestCode(f):
		return Crash
	case needsTimers(choices):
		return Timing
	case crash:
		return TestCrash
	}
	return WrongResult
}

// needsTimers reports whether a goroutine is delayed while timers fire.
func needsTimers(choices explore.Choices) bool {
	for key, answer := range choices {
		if d, ok := delayOf(key, answer); ok && d.Point != 0 && d.Kind.Stall() > 0 {
			return true
		}
	}
	return false
}

// Finding is a failure of a test that a search or a replay has found.
type Finding struct {
	Package  string   `json:"package"`
	Test     string   `json:"test"`
	Also     []string `json:"also,omitempty"` // other tests of the package that fail in the same way
	Kind     Kind     `json:"kind"`
	Function string   `json:"function,omitempty"` // in which a crash or a race happened
	Key      string   `json:"key"`                // what identifies it: a position, perhaps with what happened there
	Message  string   `json:"message"`
	Known    bool     `json:"known"` // its file existed before
	// Accepted is the reason for which it does not make the search fail; empty if it does.
	Accepted string `json:"accepted,omitempty"`
	Times    int    `json:"times"` // runs that failed with it
	Runs     int    `json:"runs"`
	Held     []Held `json:"held,omitempty"` // the goroutines that have to be held back for it
	// Machines has what has to go wrong on the nodes of a cluster, and Disks the folder with their disks after that.
	Machines []MachineFault `json:"machines,omitempty"`
	Disks    string         `json:"disks,omitempty"`
	// Statements is what its databases were asked; nil if it has none.
	Statements *Statements `json:"statements,omitempty"`
	// LastLines is what its nodes have printed last, and Log the file with all their output.
	LastLines Log    `json:"last_lines,omitempty"`
	Log       string `json:"log,omitempty"`
	Details
	// Native is what plain go test does; nil if that was not tried. NotTried says why.
	Native   *Confirmation `json:"native,omitempty"`
	NotTried string        `json:"not_tried,omitempty"`
	// Plain is the failure of a program as a test of its own; nil if there is none. NotWritten says why.
	Plain      *PlainTest `json:"plain,omitempty"`
	NotWritten string     `json:"not_written,omitempty"`
	File       string     `json:"file,omitempty"`
	Replay     string     `json:"replay,omitempty"` // the command
	Page       string     `json:"page,omitempty"`   // the file with the space-time diagram of a cluster

	Steps []Step `json:"-"`
	Stack string `json:"-"`
	// Remark says why the failure could not be reduced, or what else a reader must know.
	Remark string `json:"remark,omitempty"`
}

// Describe adds the account of a failing run.
func (f *Finding) Describe(a Account) {
	f.Held, f.Machines, f.Steps, f.LastLines, f.Details = a.Held, a.Machines, a.Steps, a.LastLines, a.Details
	f.Statements = a.Statements
}

const (
	maxHeld      = 12 // places of a report: more were not reduced to those that matter
	maxSteps     = 24
	maxStackLine = 16
)

// Text returns the report for people.
func (f Finding) Text() string {
	var b strings.Builder
	verdict := "FAIL"
	if f.Accepted != "" {
		verdict = "ACCEPTED"
	}
	fmt.Fprintf(&b, "--- %s: %s.%s: %s", verdict, f.Package, f.Test, f.Kind)
	switch {
	case f.Known && f.Runs == 0:
		b.WriteString(", in the replay of its file")
	case f.Known:
		fmt.Fprintf(&b, ", in the replay of its file and in %d of %d runs", f.Times, f.Runs)
	case f.Runs > 0:
		fmt.Fprintf(&b, ", in %d of %d runs", f.Times, f.Runs)
	}
	fmt.Fprintf(&b, "\n%s\n", f.Key)
	if f.Accepted != "" {
		indent(&b, "accepted: "+f.Accepted)
		return b.String()
	}
	indent(&b, f.Message)
	if len(f.Also) > 0 {
		fmt.Fprintf(&b, "also in %s\n", strings.Join(f.Also, ", "))
	}
	f.machines(&b)
	f.statements(&b)
	f.delays(&b)
	f.order(&b)
	f.logs(&b)
	if f.Stack != "" && (f.Kind == Crash || f.Kind == NoEnd) {
		b.WriteString("stack:\n")
		indent(&b, clip(strings.TrimSpace(withoutRunner(f.Stack)), maxStackLine))
	}
	if f.Remark != "" {
		fmt.Fprintf(&b, "%s\n", f.Remark)
	}
	switch {
	case f.Native != nil:
		fmt.Fprintf(&b, "%s\n", f.Native)
	case f.NotTried != "":
		fmt.Fprintf(&b, "not tried with plain go test: %s\n", f.NotTried)
	}
	switch {
	case f.Plain != nil:
		fmt.Fprintf(&b, "%s\n", f.Plain)
	case f.NotWritten != "":
		fmt.Fprintf(&b, "no plain Go test was written: %s\n", f.NotWritten)
	}
	if f.Page != "" {
		fmt.Fprintf(&b, "see: %s\n", f.Page)
	}
	if f.Replay != "" {
		fmt.Fprintf(&b, "replay: %s\n", f.Replay)
	}
	return b.String()
}

// delays lists the goroutines that are held back.
func (f Finding) delays(b *strings.Builder) {
	if len(f.Held) == 0 {
		if f.File != "" {
			b.WriteString("no goroutine has to be delayed for it\n")
		}
		return
	}
	switch {
	case len(f.Held) > maxHeld:
		fmt.Fprintf(b, "goroutines were delayed at %d places; few of them matter\n", len(f.Held))
		return
	case len(f.Held) == 1:
		b.WriteString("it fails when a goroutine is delayed:\n")
	default:
		fmt.Fprintf(b, "it fails when goroutines are delayed at %d places:\n", len(f.Held))
	}
	table := tabwriter.NewWriter(b, 0, 0, 2, ' ', 0)
	for _, h := range f.Held {
		until := "until no other can run"
		if h.Timers {
			until = fmt.Sprintf("while timers fire, for at most %v", h.stall)
		}
		if h.When == "from" {
			until = "runs only while no other can"
		}
		fmt.Fprintf(table, "  %s\t%s %s\t%s\t%s\n", h.Goroutine, h.When, h.Place, h.Text, until)
	}
	table.Flush()
}

// order lists what happened from the first delay.
func (f Finding) order(b *strings.Builder) {
	if len(f.Steps) == 0 {
		return
	}
	b.WriteString("what happens then:\n")
	table := tabwriter.NewWriter(b, 0, 0, 2, ' ', 0)
	left := 0
	for i, s := range f.Steps {
		if !f.shows(i) {
			left++
			continue
		}
		if left > 0 {
			fmt.Fprintf(table, "  ... %d more\n", left)
			left = 0
		}
		mark := ""
		if s.Held {
			mark = "\t(delayed)"
		}
		fmt.Fprintf(table, "  %s\t%s\t%s%s\n", s.Goroutine, s.Place, s.Text, mark)
	}
	table.Flush()
}

// shows reports whether a step is in the report: the last ones, and those around the delays, if these were reduced to a
// few.
func (f Finding) shows(step int) bool {
	if len(f.Steps) <= maxSteps || step >= len(f.Steps)-maxSteps/2 {
		return true
	}
	if len(f.Held) > maxHeld {
		return false
	}
	around := f.Steps[max(0, step-2):min(step+2, len(f.Steps))]
	return slices.ContainsFunc(around, func(s Step) bool { return s.Held })
}

// withoutRunner returns a stack without the functions that run the test.
func withoutRunner(stack string) string {
	own, _, _ := strings.Cut(stack, "\ntesting.tRunner(")
	return own
}

func indent(b *strings.Builder, text string) {
	for line := range strings.Lines(strings.Trim(text, "\n")) {
		fmt.Fprintf(b, "  %s\n", strings.TrimRight(line, "\n"))
	}
}
