package recheck

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/campaign"
	"github.com/windtunnel/windtunnel/internal/gotest/run"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// Question says which failure is looked for, and how.
type Question struct {
	File explore.File
	// Seen is the failure as an earlier Answer has reported it, or nil. It replaces that of File, whose key may be of a
	// released version.
	Seen *explore.FileFailure
	// Package and Pattern select, as for go test, the test of package simtest that has the scenario of File. They are
	// empty for the failure of an ordinary test.
	Package, Pattern string
	Tags             string
	With             run.With // With replaces the servers of File, if it is set.
	Seed             uint64
	Seeds            int           // Seeds is the number of runs of the search.
	For              time.Duration // For limits the search of an ordinary test.
	Replay           bool          // Replay begins with File. Otherwise the runs are independent of it.
}

// Ask searches the code in the working directory, and writes its files to the folder scratch. It removes the failure
// files that are kept with a simulation, so the code must be in a disposable copy beside scratch.
func (q Question) Ask(ctx context.Context, scratch string) Answer {
	if q.Package == "" {
		return q.searchTest(ctx, scratch)
	}
	var a Answer
	a.Problem = q.searchSimulation(ctx, scratch, &a)
	return a
}

// failure returns the failure that is looked for.
func (q Question) failure() explore.FileFailure {
	if q.Seen != nil {
		return *q.Seen
	}
	return q.File.Failure
}

// Answer is what a search has seen.
type Answer struct {
	Found   *explore.FileFailure // Found is the failure with its present key and message, or nil.
	Clean   int                  // Clean is the number of runs without a failure.
	Failed  int                  // Failed is the number of runs with one of the other failures.
	Doubts  Doubts
	Problem error // Problem is why the test has no verdict: for example, it is missing or skips itself.
}

// Doubts are what may hide the failure, or be the same bug in another form.
type Doubts struct {
	Failures []explore.FileFailure // These are the other failures.
	Skipped  []string              // These subtests skip themselves.
}

// Verdict sums up an Answer.
type Verdict uint8

// The verdicts.
const (
	CannotTell Verdict = iota // The test did not run, or most of its runs have another failure.
	Fails                     // The failure has happened.
	Passes                    // Every run has passed, and no subtest was skipped.
	NotSeen                   // Most runs have passed, but there are doubts.
)

// Verdict returns the verdict, and a few words that explain it.
func (a Answer) Verdict() (Verdict, string) {
	runs := campaign.Plural(a.Clean+a.Failed, "run")
	switch {
	case a.Found != nil:
		return Fails, "fails"
	case a.Problem != nil:
		return CannotTell, fmt.Sprintf("%.500v", a.Problem)
	case a.Clean+a.Failed == 0:
		return CannotTell, "the test has had no run"
	case a.Clean <= a.Failed:
		return CannotTell, a.Doubts.String()
	case !a.Doubts.None():
		return NotSeen, fmt.Sprintf("not this failure in %s, but %v", runs, a.Doubts)
	}
	return Passes, "passes " + runs
}

// None reports whether there are no doubts.
func (d Doubts) None() bool { return len(d.Failures)+len(d.Skipped) == 0 }

// Plus returns the doubts of both, each once.
func (d Doubts) Plus(more Doubts) Doubts {
	for _, f := range more.Failures {
		if !d.has(f) {
			d.Failures = append(slices.Clip(d.Failures), f)
		}
	}
	d.Skipped = slices.Compact(slices.Sorted(slices.Values(slices.Concat(d.Skipped, more.Skipped))))
	return d
}

// Without returns the doubts that another version of the code does not have.
func (d Doubts) Without(other Doubts) Doubts {
	return Doubts{
		Failures: slices.DeleteFunc(slices.Clone(d.Failures), other.has),
		Skipped: slices.DeleteFunc(slices.Clone(d.Skipped), func(test string) bool {
			return slices.Contains(other.Skipped, test)
		}),
	}
}

func (d Doubts) has(f explore.FileFailure) bool {
	return slices.ContainsFunc(d.Failures, func(own explore.FileFailure) bool { return same(own, f) })
}

func (d Doubts) String() string {
	var keys, parts []string
	for _, f := range d.Failures {
		keys = append(keys, f.Key)
	}
	if len(keys) > 0 {
		parts = append(parts, "it fails in another way ("+strings.Join(keys, ", ")+")")
	}
	if len(d.Skipped) > 0 {
		parts = append(parts, "it skips "+strings.Join(d.Skipped, ", "))
	}
	return strings.Join(parts, " and ")
}

// addOther counts runs with another failure.
func (a *Answer) addOther(f explore.FileFailure, runs int) {
	a.Failed += runs
	a.Doubts = a.Doubts.Plus(Doubts{Failures: []explore.FileFailure{f}})
}
