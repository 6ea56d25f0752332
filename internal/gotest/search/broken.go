package search

import (
	"strings"

	"github.com/windtunnel/windtunnel/internal/findings/account"
	"github.com/windtunnel/windtunnel/internal/gotest/run"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// reportBroken accounts for the tests that fail in every run and wait for plain go test. That needs another build of
// all dependencies, so it follows the search.
func (r *roster) reportBroken() {
	for _, c := range r.broken {
		r.obstructed(c.test, r.judgeBroken(c.test, *c.baseline))
	}
}

// judgeBroken returns the baseline of a test that fails in every run, with what plain go test says. If that fails, too,
// and the search is for the failure of this whole test, it has found it.
func (r *roster) judgeBroken(test run.Test, b run.Baseline) run.Baseline {
	if g := r.env.traits.Generator; g != nil {
		b.Problem = "it cannot be constructed: " + strings.TrimSpace(b.Problem) + "; " + g.Advice(test)
		return b
	}
	b, remark := r.tryPlainly(test, b, r.env.Wanted != nil && test.Name == topOf(test.Name) && !b.Divisible)
	if wantsOutside(b) {
		b, remark = b.SetAside(account.AfterRefusal), remark+"; to get a verdict without it, use --skip"
	}
	remark = "it fails when it runs alone, under every schedule that was tried" + remark
	b.Problem = remark + ": " + b.Problem
	if b.Found != nil {
		r.env.printf("%s is not flaky: %s\n", test.ScenarioName(), remark)
		b.Obstacle = run.NoObstacle
	}
	return b
}

// maxPlain is how many tests may also not pass with plain go test, until no more are tried. Each may take seconds.
const maxPlain = 10

func (r *roster) canTryPlainly(test run.Test, b run.Baseline) bool {
	return r.env.traits.Generator == nil && !wantsOutside(b) && test.With == nil && !b.UsesEthernet &&
		r.triedPlainly < maxPlain
}

// wantsOutside reports whether a test has looked for something that the isolation protects. Plain go test is isolated,
// too, so no control can show that the refusal has caused a failure.
func wantsOutside(b run.Baseline) bool {
	outside, _ := run.SplitNotes(b.Notes)
	return len(outside) > 0 || b.Remedy != ""
}

// tryPlainly applies the control for a test that fails in every simulated run: plain go test. If that fails, too, and
// isFinding is set, the baseline has Found the failure.
func (r *roster) tryPlainly(test run.Test, b run.Baseline, isFinding bool) (_ run.Baseline, remark string) {
	remark = likelyCause(b)
	plainly := func(b run.Baseline) (run.Baseline, account.Outcome) {
		defer r.env.sayProgress(func() string { return "trying " + test.Name + " with plain go test" })()
		passes, err := r.build.explainer().PassesPlainly(r.env.ctx, test, &r.plainBuilds, r.build.Folder)
		if err == nil && passes {
			remark = ", but passes with plain go test, so it needs something that is not simulated"
			return b.WithoutFailures(), b.Configure(test).ConfirmCause(r.env.ctx)
		}
		r.triedPlainly++
		if err != nil {
			return b, account.Stands
		}
		remark = ", and also with plain go test"
		if b.ListsTestdata && hasFailuresInTestdata(test.Package) {
			remark += ", perhaps because it reads testdata/failures (see --failures)"
		}
		if isFinding {
			b.Found = b.Configure(test).Try(r.env.ctx, explore.Choices{})
		}
		return b, account.Stands
	}
	if r.canTryPlainly(test, b) {
		b = b.Apply(run.BaselineControl{Cause: account.Environment, Run: plainly})
	}
	return b, remark
}
