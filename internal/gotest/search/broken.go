package search

import (
	"strings"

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
	if g, ok := r.env.Suite.(Generator); ok {
		b.Problem = "it cannot be constructed: " + strings.TrimSpace(b.Problem) + "; " + g.Advice(test)
		return b
	}
	remark, fails := r.plainly(test, b)
	remark = "it fails when it runs alone, under every schedule that was tried" + remark
	b.Problem = remark + ": " + b.Problem
	if fails && r.env.Goal != nil && test.Name == topOf(test.Name) && !b.Divisible {
		b.Found = b.Configure(test).Try(r.env.ctx, explore.Choices{})
		if b.Found != nil {
			r.env.printf("%s is not flaky: %s\n", test.ScenarioName(), remark)
			b.Obstacle = run.NoObstacle
		}
	}
	return b
}

// maxPlain is how many tests that always fail are tried with plain go test. Each may take seconds.
const maxPlain = 10

func (r *roster) canTryPlainly(test run.Test, b run.Baseline) bool {
	return !r.env.isGenerated() && likelyCause(b) == "" && test.With == nil && !b.UsesEthernet &&
		r.triedPlainly < maxPlain
}

// plainly says what plain go test does with a test that fails in every simulated run.
func (r *roster) plainly(test run.Test, b run.Baseline) (remark string, fails bool) {
	if !r.canTryPlainly(test, b) {
		return likelyCause(b), false
	}
	r.triedPlainly++
	defer r.env.sayProgress(func() string { return "trying " + test.Name + " with plain go test" })()
	switch passes, err := r.build.explainer().PassesPlainly(r.env.ctx, test, &r.plainBuilds, r.build.Folder); {
	case err != nil:
		return "", false
	case passes:
		return ", but passes with plain go test, so it needs something that is not simulated", false
	case b.ListsTestdata && hasFailuresInTestdata(test.Package):
		return ", and also with plain go test, perhaps because it reads testdata/failures (see --failures)", true
	}
	return ", and also with plain go test", true
}
