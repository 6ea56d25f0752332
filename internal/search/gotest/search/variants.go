package search

import (
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/internal/search/gotest/explain"
	"github.com/windtunnel/windtunnel/internal/search/gotest/run"
	"github.com/windtunnel/windtunnel/internal/search/gotest/verdict"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// isVariantOf reports whether two failures of one test differ only in the operations that their programs call. A
// program is a set of concurrent calls that ops.Check has generated.
func (f *foundFailure) isVariantOf(test run.Test, other *foundFailure) bool {
	return f.scenario == other.scenario && len(verdict.OperationsOf(f.Outcome.Failure)) > 0 &&
		test.Same(f.Outcome.Failure, other.Outcome.Failure)
}

// findSwappedRace returns the data race in all that is the same as cause, but with its two accesses in the other order,
// or nil. It applies only to the Go tests of one package.
func (r *reducer) findSwappedRace(all []*foundFailure, scenario string, cause *explore.Failure) *foundFailure {
	p := r.tests[scenario].Package
	for _, f := range all {
		if r.env.traits.AreGoTests && r.tests[f.scenario].Package.Path == p.Path &&
			verdict.IsSwappedRace(p, f.Outcome.Failure, cause) {
			return f
		}
	}
	return nil
}

// addSwapped adds the runs that have found the same data race with its two accesses in the other order. If they belong
// to another test, it only notes that test's name.
func (f *foundFailure) addSwapped(test run.Test, found explore.Found, report explore.Report) {
	if report.Scenario == f.scenario {
		f.Times += found.Times
	} else if !slices.Contains(f.otherTests, test.Name) {
		f.otherTests = append(f.otherTests, test.Name)
	}
}

// reportVariants returns a finding for each variant of a failure (see isVariantOf) that no shrunk program explains.
// first is the finding of the failure itself. When no time is left for shrinking, the other variants only count as runs
// of first: a program that is not shrunk does not show which operations matter.
func (r *reducer) reportVariants(
	found *foundFailure, first *explain.Finding, left func() time.Duration,
) (others []explain.Finding) {
	all := []*explain.Finding{first}
	for _, variant := range found.variants {
		operations := verdict.OperationsOf(variant.Outcome.Failure)
		at := slices.IndexFunc(all, func(f *explain.Finding) bool { return operations.Include(f.Operations) })
		if at < 0 && r.env.Shrink > 0 && left() > 0 && r.env.ctx.Err() == nil {
			all = append(all, new(r.report(variant, left(), r.delays)))
		} else {
			all[max(at, 0)].Times += variant.Times
		}
	}
	for _, f := range all[1:] {
		others = append(others, *f)
	}
	return others
}
