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
		if b.FailsCheck { // Only the generated test has one. A crash or a hang is in the program.
			b = b.SetAside(account.Unsearchable)
		}
		return b
	}
	remark, outcome := likelyCause(b), account.Unclear
	if wantsOutside(b) {
		b, remark = b.SetAside(account.AfterRefusal), remark+"; to get a verdict without it, use --skip"
	} else if r.canTryPlainly(test, b) {
		remark, outcome = r.plainly(test, b)
	}
	remark = "it fails when it runs alone, under every schedule that was tried" + remark
	b.Problem = remark + ": " + b.Problem
	switch {
	case outcome == account.Gone, outcome == account.Unrepeated:
		return b.SetAside(account.Environment.After(outcome))
	case outcome == account.Stands && r.env.Wanted != nil && test.Name == topOf(test.Name) && !b.Divisible:
		b.Found = b.Configure(test).Try(r.env.ctx, explore.Choices{})
		if b.Found != nil {
			r.env.printf("%s is not flaky: %s\n", test.ScenarioName(), remark)
			b.Obstacle = run.NoObstacle
			return b.SetAside("")
		}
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

// plainly makes the control run for a test that fails in every simulated run: plain go test.
func (r *roster) plainly(test run.Test, b run.Baseline) (remark string, _ account.Outcome) {
	defer r.env.sayProgress(func() string { return "trying " + test.Name + " with plain go test" })()
	passes, err := r.build.explainer().PassesPlainly(r.env.ctx, test, &r.plainBuilds, r.build.Folder)
	if err == nil && passes {
		return ", but passes with plain go test, so it needs something that is not simulated",
			b.Configure(test).ConfirmCause(r.env.ctx)
	}
	r.triedPlainly++
	if err != nil {
		return likelyCause(b), account.Unclear
	}
	remark = ", and also with plain go test"
	if b.ListsTestdata && hasFailuresInTestdata(test.Package) {
		remark += ", perhaps because it reads testdata/failures (see --failures)"
	}
	return remark, account.Stands
}
