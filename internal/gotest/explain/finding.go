package explain

import (
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/windtunnel/windtunnel/internal/gotest"
	"github.com/windtunnel/windtunnel/internal/gotest/account"
	"github.com/windtunnel/windtunnel/internal/gotest/verdict"
)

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
	Accepted string         `json:"accepted,omitempty"`
	Times    int            `json:"times"` // runs that failed with it
	Runs     int            `json:"runs"`
	Held     []account.Held `json:"held,omitempty"` // the goroutines that have to be held back for it
	// Machines has what has to go wrong on the nodes of a cluster, and Disks the folder with their disks after that.
	Machines []account.MachineFault `json:"machines,omitempty"`
	Disks    string                 `json:"disks,omitempty"`
	// Statements is what its databases were asked; nil if it has none.
	Statements *account.Statements `json:"statements,omitempty"`
	// LastLines is what its nodes have printed last, and Log the file with all their output.
	LastLines account.Log `json:"last_lines,omitempty"`
	Log       string      `json:"log,omitempty"`
	account.Conditions
	verdict.Details
	// Native is what plain go test does; nil if that was not tried. NotTried says why.
	Native   *Confirmation `json:"native,omitempty"`
	NotTried string        `json:"not_tried,omitempty"`
	// Plain is the failure of a program as a test of its own; nil if there is none. NotWritten says why.
	Plain      *PlainTest `json:"plain,omitempty"`
	NotWritten string     `json:"not_written,omitempty"`
	File       string     `json:"file,omitempty"`
	Replay     string     `json:"replay,omitempty"` // the command
	Page       string     `json:"page,omitempty"`   // the file with the space-time diagram of a cluster

	Steps []account.Step `json:"-"`
	Stack string         `json:"-"`
	// Remark says why the failure could not be reduced, or what else a reader must know.
	Remark string `json:"remark,omitempty"`
}

// Describe adds the account of a failing run.
func (f *Finding) Describe(a account.Account) {
	f.Held, f.Machines, f.Steps, f.LastLines, f.Details = a.Held, a.Machines, a.Steps, a.LastLines, a.Details
	f.Statements, f.Conditions = a.Statements, a.Conditions
}

const (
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
	f.Statements.Print(&b)
	f.Conditions.Print(&b)
	f.delays(&b)
	f.order(&b)
	f.logs(&b)
	if f.Stack != "" && (f.Kind == Crash || f.Kind == NoEnd) {
		b.WriteString("stack:\n")
		indent(&b, gotest.Clip(strings.TrimSpace(withoutRunner(f.Stack)), maxStackLine))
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
		if f.File != "" && f.Usual() {
			b.WriteString("no goroutine has to be delayed for it\n")
		}
		return
	}
	switch {
	case len(f.Held) > account.MaxHeld:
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
			until = fmt.Sprintf("while timers fire, for at most %v", h.Stall)
		}
		if h.Deadline {
			until = account.UntilDeadline(h.Stall)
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
	if len(f.Held) > account.MaxHeld {
		return false
	}
	around := f.Steps[max(0, step-2):min(step+2, len(f.Steps))]
	return slices.ContainsFunc(around, func(s account.Step) bool { return s.Held })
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
