package demo

import (
	"fmt"
	"strings"
)

// Fault is one of the nine bugs that the demo can reintroduce, with the invariant that catches it.
type Fault struct {
	Name     string // "F4"
	Title    string // a description of the original bug
	Analogue bool   // the original bug was a missing method, so the mutants only imitate its effect
	Scenario string
	// Mutants reintroduce the fault. The demo shows the first.
	Mutants []Mutant
}

// Mutant is a file of testdata/mutants, and the invariant that it breaks.
type Mutant struct{ ID, Invariant string }

// Faults returns the nine faults in order. scenarios/nine_faults_test.go checks the table against the scenarios and
// mutants, and SCENARIOS.md shows it.
func Faults() []Fault {
	const noPush = "no push under REJECT"
	return []Fault{{
		Name: "F1", Title: "the push loop could not list jobs with pending statistics", Analogue: true,
		Scenario: "one-job-fails", Mutants: []Mutant{{"F1-loop-ends", noPush}},
	}, {
		Name: "F2", Title: "the push loop could not take a job's closed windows", Analogue: true,
		Scenario: "two-takers", Mutants: []Mutant{{"F2-one-window-two-takers", "once"}},
	}, {
		Name: "F3", Title: "the manager could not record progress", Analogue: true,
		Scenario: "rogue-entries", Mutants: []Mutant{{"F3-malformed-ends-the-task", "liveness"}},
	}, {
		Name: "F4", Title: "the backpressure level was read before a sleep and used after it",
		Scenario: "stale-level",
		Mutants:  []Mutant{{"F4-level-before-the-lock", noPush}, {"F4-level-before-the-wait", noPush}},
	}, {
		Name: "F5", Title: "a reader saw a half-merged CRDT",
		Scenario: "second-reader", Mutants: []Mutant{{"F5-merge-slot-by-slot", "whole snapshots"}},
	}, {
		Name: "F6", Title: "late statistics were dropped silently",
		Scenario: "skewed-clocks",
		Mutants: []Mutant{
			{"F6-late-is-silent", "late is loud"},
			{"F6-late-makes-no-revision", "conservation"},
			{"F6-too-old-vanishes", "conservation"},
		},
	}, {
		Name: "F7", Title: "a slow callback blocked other jobs",
		Scenario: "stuck-callbacks",
		Mutants: []Mutant{
			{"F7-callback-in-the-receive-path", "callback isolation"},
			{"F7-one-task-for-all", "callback isolation"},
		},
	}, {
		Name: "F8", Title: "duplicate results overwrote each other unnoticed",
		Scenario: "results-twice",
		Mutants: []Mutant{
			{"F8-last-result-wins", "duplicates are seen"},
			{"F8-identical-not-counted", "duplicates are seen"},
		},
	}, {
		Name: "F9", Title: "a result arrived in the middle of an aggregation",
		Scenario: "late-datacenter",
		Mutants: []Mutant{
			{"F9-read-and-decided-in-two-steps", "aggregate once"},
			{"F9-late-result-lost", "aggregate once"},
		},
	}}
}

// dataRace is the Invariant of a mutant that only the race detector finds.
const dataRace = "data race"

// droppedLock returns the fault F5 in its original form, a missing lock. The race detector that finds it needs Linux
// and a C compiler, so Select("all") leaves it out.
func droppedLock() Fault {
	return Fault{
		Name: "F5-lock", Title: "a reader of the CRDT did not take its lock",
		Scenario: "second-reader", Mutants: []Mutant{{"race-reader-without-the-lock", dataRace}},
	}
}

// buildFlags returns what the go command needs to show the fault.
func (f Fault) buildFlags() []string {
	if f.Mutants[0].Invariant == dataRace {
		return []string{"-race"}
	}
	return nil
}

// Select returns the fault with a name, or all nine for "all". Letter case does not matter.
func Select(name string) ([]Fault, error) {
	if strings.EqualFold(name, "all") {
		return Faults(), nil
	}
	for _, f := range append(Faults(), droppedLock()) {
		if strings.EqualFold(f.Name, name) {
			return []Fault{f}, nil
		}
	}
	return nil, fmt.Errorf("no fault %q; name one of these, or all:\n%s", name, strings.TrimSuffix(List("  "), "\n"))
}

// List returns a line for each fault, indented.
func List(indent string) string {
	var b strings.Builder
	for _, f := range append(Faults(), droppedLock()) {
		fmt.Fprintf(&b, "%s%s  %s\n", indent, f.Name, f.Title)
	}
	return b.String()
}
