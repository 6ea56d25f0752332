package gotest

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/gotest/assertions"
	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/overlay"
)

// startAlone runs a test that has no cluster, and reads what its assertions have reported.
func (t Test) startAlone(ctx context.Context, run overlay.Run) (overlay.Result, error) {
	log, err := t.Assertions.Open(run.Binary)
	if err != nil {
		return overlay.Result{}, err
	}
	defer log.Close()
	run.Env = slices.Concat(run.Env, log.Env())
	result, err := run.Start(ctx)
	if err == nil {
		result.Assertions, err = log.Read()
	}
	return result, err
}

// breaksAssertion reports whether a run has broken an assertion.
func breaksAssertion(r overlay.Result) bool {
	return slices.ContainsFunc(r.Assertions, assertions.Broken)
}

// brokenAssertion describes the first assertion that a run has broken: what fails later may follow from it. It is not
// ok if there is none.
func (t Test) brokenAssertion(f *explore.Failure, r overlay.Result) (ok bool) {
	at := slices.IndexFunc(r.Assertions, assertions.Broken)
	if at < 0 {
		return false
	}
	a := r.Assertions[at]
	f.Key, f.Invariant, f.Who = a.Name, true, a.Node
	f.Message = a.Kind + " is false"
	if a.Kind == "Unreachable" {
		f.Message = a.Kind + " is reached"
	}
	if a.Node != "" {
		f.At = a.At
		f.Message += fmt.Sprintf(" on node %s after %v", a.Node, a.At.Round(time.Microsecond))
	}
	place := t.sourceLine(sourceFiles{}, "", overlay.Frame{File: a.File, Line: a.Line})
	f.Message = strings.TrimSpace(fmt.Sprintf("%s\n%s  %s\n%s", f.Message, place, place.Text, a.Details))
	return true
}

// CountAssertions returns how often each assertion of a search has held, with those in the source that never ran.
func CountAssertions(
	tally *assertions.Tally, binaries *assertions.Binaries, packages []Package,
) ([]assertions.Count, error) {
	var tests []string
	for _, p := range packages {
		if p.Binary != "" {
			tests = append(tests, p.Binary)
		}
	}
	declared, err := binaries.Declared(tests...)
	counts := tally.Counts(declared)
	for i, c := range counts {
		for _, p := range packages { // those of a workspace have several modules
			counts[i].File = p.relative(c.File)
			if counts[i].File != c.File {
				break
			}
		}
	}
	return counts, err
}
