package gotest

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/overlay"
)

// Account describes a failing run by lines of the program's source.
type Account struct {
	Held []Held
	// Machines has what went wrong on the nodes of a cluster.
	Machines []MachineFault
	Steps    []Step   // where goroutines synchronised, from the first delay
	Notes    []string // what the test wanted from outside: "refused tcp 192.0.2.1:80"
	// Cluster is the run with its trace if the test has a cluster, and otherwise nil.
	Cluster *explore.Answer
	// Log is the output of its nodes, and LastLines the part that precedes the failure.
	Log, LastLines Log
	Statements     *Statements // to its databases; nil: there are none
	Details

	passed  bool // the test itself; it may have left goroutines behind
	delays  []overlay.Taken
	events  []overlay.Taken // all operations by which goroutines synchronised, in the order in which they began
	virtual time.Duration
	nodes   int // of its cluster; 0: it has none
}

// Place is a line of the program's source.
type Place struct {
	File string `json:"file"` // relative to the module
	Line int    `json:"line"`
	Text string `json:"text,omitempty"`
}

// Held is a goroutine that is held back.
type Held struct {
	Goroutine string `json:"goroutine"` // the function that it runs
	When      string `json:"when"`      // relative to the line: before or after; from: it is started there
	Place
	Operation string `json:"operation,omitempty"` // of the standard library, that the line calls: "sync.(*Mutex).Lock"
	// Timers reports that timers fire meanwhile. Otherwise the goroutine continues when no other can run.
	Timers bool          `json:"timers"`
	stall  time.Duration // for how long they fire at most
}

// Step is a line at which a goroutine synchronised with others.
type Step struct {
	Goroutine string
	Place
	Held bool
}

// Describe repeats a run with its choices.
func (t Test) Describe(ctx context.Context, choices explore.Choices) (Account, error) {
	chooser := choice.NewRecorder(choice.NewReplayer(choices, nil))
	schedule, _, _ := choice.ScheduleOf(chooser)
	result, err := t.run(ctx, chooser, schedule, true)
	if err != nil {
		return Account{}, err
	}
	a := t.account(result)
	if !result.Passed {
		_, a.Details = t.failure(result)
	}
	if result.Nodes > 0 {
		a.Cluster = &explore.Answer{
			Outcome: t.outcome(result, true), Verdict: explore.Identical, Choices: choices,
			Asked: chooser.Asked() + uint64(len(result.Delays)),
		}
		a.Log = logOf(result.Trace)
		if f := a.Cluster.Outcome.Failure; f != nil && a.Store == nil { // these messages have the output that matters
			a.LastLines = a.Log.withoutStartup(result.Guests).tail(f.At, a.EndedNode)
			a.Statements = t.statements(result, f)
		}
	}
	return a, nil
}

// account describes a run that had Run.Describe set.
func (t Test) account(r overlay.Result) Account {
	a := Account{
		Notes: r.Notes, passed: r.Passed, delays: r.Delays, events: r.Events, virtual: r.Virtual, nodes: r.Nodes,
	}
	names, source := t.goroutines(r), sourceFiles{}
	type point struct{ goroutine, number uint32 }
	held, first, slow := map[point]bool{}, r.Virtual, false
	a.Machines = t.machineFaults(r, source)
	for _, d := range r.Delays {
		held[point{d.Goroutine, d.Point}] = true
		first, slow = min(first, d.At), slow || d.Point == 0
		operation, at := t.place(d)
		h := Held{Goroutine: names[d.Goroutine], When: "before"}
		if d.Point != 0 {
			h.stall = d.Kind.Stall()
		}
		h.Timers = h.stall > 0
		switch {
		case d.Point == 0:
			h.When = "from"
		case heldAfter(d, operation), operation == "" && source.starts(at.File, at.Line):
			h.When = "after"
		}
		h.Place, h.Operation = t.sourceLine(source, operation, at), operation
		a.Held = append(a.Held, h)
	}
	for _, e := range r.Events {
		isHeld := held[point{e.Goroutine, e.Point}]
		operation, at := t.place(e)
		if e.At < first || at.File == "" || strings.HasPrefix(operation, "testing.") {
			continue
		}
		step := Step{Goroutine: names[e.Goroutine], Place: t.sourceLine(source, operation, at), Held: isHeld}
		if n := len(a.Steps); n > 0 && a.Steps[n-1].Goroutine == step.Goroutine && a.Steps[n-1].Place == step.Place {
			a.Steps[n-1].Held = a.Steps[n-1].Held || isHeld
			continue
		}
		a.Steps = append(a.Steps, step)
	}
	if at := slices.IndexFunc(a.Steps, func(s Step) bool { return s.Held }); at > 0 && !slow {
		a.Steps = a.Steps[at:]
	}
	return a
}

// heldAfter reports whether a goroutine was held back after an operation of the standard library, not before: after it
// has unlocked a mutex, or sent data.
func heldAfter(d overlay.Taken, operation string) bool {
	return operation == "sync.(*Mutex).Unlock" ||
		slices.ContainsFunc(d.Stack, func(f overlay.Frame) bool { return f.Function == "net.memorySent" })
}

// sourceLine returns a line that called an operation of the standard library, or did one of the language.
func (t Test) sourceLine(source sourceFiles, operation string, at overlay.Frame) Place {
	if at.File == "" {
		return Place{}
	}
	p := Place{File: t.Package.relative(at.File), Line: at.Line, Text: source.line(at.File, at.Line)}
	if called := method(operation); called != "" && source.returns(at.File, at.Line) {
		p.Text = "deferred " + called + "()"
	}
	return p
}

// sourceFiles has the lines of files that were read.
type sourceFiles map[string][]string

// line returns a line without its indentation, or nothing if the file cannot be read.
func (s sourceFiles) line(file string, number int) string {
	lines, known := s[file]
	if !known {
		text, _ := os.ReadFile(filepath.FromSlash(file)) // without it, the report has the position only
		lines = strings.Split(string(text), "\n")
		s[file] = lines
	}
	if number < 1 || number > len(lines) {
		return ""
	}
	return strings.TrimSpace(lines[number-1])
}

// returns reports whether a function ends at a line, and calls there what it has deferred.
func (s sourceFiles) returns(file string, number int) bool {
	line := s.line(file, number)
	return line == "}" || line == "return" || strings.HasPrefix(line, "return ") && !strings.Contains(line, "(")
}

// method returns the name of a method or function without its package and type: "Lock" for "sync.(*Mutex).Lock".
func method(operation string) string { return operation[strings.LastIndexByte(operation, '.')+1:] }

// starts reports whether a line starts a goroutine.
func (s sourceFiles) starts(file string, number int) bool {
	return strings.HasPrefix(s.line(file, number), "go ")
}

// String returns a position as the Go tools print it.
func (p Place) String() string {
	if p.File == "" {
		return "an unknown line"
	}
	return fmt.Sprintf("%s:%d", p.File, p.Line)
}
