package account

import (
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/gotest"
	"github.com/windtunnel/windtunnel/internal/gotest/verdict"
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
	Conditions
	verdict.Details

	Run overlay.Result // from which all this follows
}

// MaxHeld is the largest number of delays that a report lists. More have not been reduced to those that matter.
const MaxHeld = 12

// Held is a goroutine that is delayed.
type Held struct {
	Goroutine string `json:"goroutine"` // the function that it runs
	When      string `json:"when"`      // relative to the line: before or after; from: it is started there
	gotest.Place
	Operation string `json:"operation,omitempty"` // of the standard library, that the line calls: "sync.(*Mutex).Lock"
	// Timers reports that timers fire meanwhile. Otherwise the goroutine continues when no other can run.
	Timers bool          `json:"timers"`
	Stall  time.Duration `json:"-"` // for how long they fire at most
	// Deadline reports that it continues when a timer of its own has fired, which is due after Stall.
	Deadline bool `json:"deadline,omitempty"`
}

// Step is a line at which a goroutine synchronised with others.
type Step struct {
	Goroutine string
	gotest.Place
	Held bool
}

// narrator describes the runs of one test.
type narrator struct {
	Package gotest.Package
	Name    string
}

// Of describes a run of a test that had overlay.Run.Describe set.
func Of(p gotest.Package, test string, r overlay.Result, v verdict.Verdict) Account {
	t := narrator{p, test}
	a := t.account(r)
	a.Details = v.Details
	if r.Nodes == 0 {
		return a
	}
	a.Log = logOf(r.Trace)
	if f := v.Failure; f != nil && a.Store == nil { // the messages of a store have the output that matters
		f = inTrace(r, v)
		a.LastLines = a.Log.withoutStartup(r.Guests).tail(f.At, a.EndedNode)
		a.Statements = t.statements(r, f)
	}
	return a
}

func (t narrator) account(r overlay.Result) Account {
	a := Account{Notes: r.Notes, Run: r}
	names, source := t.goroutines(r), gotest.Source{}
	type point struct{ goroutine, number uint32 }
	held, first, slow := map[point]bool{}, r.Virtual, false
	a.Machines, a.Conditions = t.machineFaults(r, source), t.conditions(r, source)
	for _, d := range r.Delays {
		held[point{d.Goroutine, d.Point}] = true
		first, slow = min(first, d.At), slow || d.Point == 0
		operation, at := t.Package.CallSite(d.Stack)
		h := Held{Goroutine: names[d.Goroutine], When: "before"}
		if d.Point != 0 {
			h.Stall, h.Deadline = delayLength(d), d.Kind == overlay.Deadline
		}
		h.Timers = h.Stall > 0
		switch {
		case d.Point == 0:
			h.When = "from"
		case DelayedAfter(d, operation), operation == "" && source.StartsGoroutine(at.File, at.Line):
			h.When = "after"
		}
		h.Place, h.Operation = t.Package.Place(source, operation, at), operation
		a.Held = append(a.Held, h)
	}
	for _, e := range r.Events {
		isHeld := held[point{e.Goroutine, e.Point}]
		operation, at := t.Package.CallSite(e.Stack)
		if e.At < first || at.File == "" || strings.HasPrefix(operation, "testing.") {
			continue
		}
		step := Step{Goroutine: names[e.Goroutine], Place: t.Package.Place(source, operation, at), Held: isHeld}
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

// DelayedAfter reports whether a goroutine was delayed after an operation of the standard library, not before: after it
// has unlocked a mutex, or sent data.
func DelayedAfter(d overlay.Taken, operation string) bool {
	return operation == "sync.(*Mutex).Unlock" ||
		slices.ContainsFunc(d.Stack, func(f overlay.Frame) bool { return f.Function == "net.memorySent" })
}
