package ops

import (
	"github.com/windtunnel/windtunnel/internal/abi/program"
	"github.com/windtunnel/windtunnel/internal/abi/records"
	"github.com/windtunnel/windtunnel/internal/simlib/findings/account"
)

// budgetSteps is a number of scheduler steps that takes about a second of CPU time.
const budgetSteps = 1_000_000

// stepBudget bounds the work of ops.Check under the seeded scheduler of `windtunnel test`. There all runs of generated
// call sequences (programs) share one clock. So a goroutine that a run has left polling takes steps in every later run,
// and the cost of a run grows without limit. The zero value has no bound.
type stepBudget struct {
	until int  // the step after which no run begins
	spent bool // a run was left out
}

// newBudget returns a budget that begins now.
func (c *checker) newBudget() stepBudget {
	if !c.underScheduler {
		return stepBudget{}
	}
	if c.isGenerated() { // whether windtunnel has generated the test
		return stepBudget{until: records.Steps() + program.GeneratedBudget}
	}
	return stepBudget{until: records.Steps() + budgetSteps}
}

// allowsRun reports whether the step budget allows another run. Once it is spent, the process runs no more programs.
func (c *checker) allowsRun() bool {
	if c.budget.until > 0 && records.Steps() > c.budget.until {
		c.budget.spent, c.processUnusable = true, true
	}
	return !c.budget.spent
}

// judgeAndCount judges a concurrent run against the specification, which has the results of the program's sequential
// runs, and adds the outcome to the account. Judging has its own step budget for further sequential runs. If that
// budget runs out, only a call that hangs or panics is a finding, because the call has returned in every sequential
// order. Any other suspected finding is set aside as unconfirmed.
func (s *specification) judgeAndCount(o outcome) program.Kind {
	c, outer := s.c, s.c.budget
	defer func() { c.budget = outer }()
	c.budget = c.newBudget()
	kind := s.judge(o)
	isOurs := kind == program.Hang && s.isOurHang(o) // the hang may come from a wrong guess of the test generator
	if isOurs || s.isRareResult(kind, o) {           // the finding needs no concurrency, only a rare random result
		kind = ""
	}
	s.noteCalls(o)
	switch {
	case kind == program.Hang, kind == program.Panics, kind != "" && !c.budget.spent:
		c.runs.Failed++
		if kind == program.Hang || kind == program.Leak {
			s.sendStuckStacks()
		}
		return kind
	case kind != "":
		c.runs.SetAside(account.Unconfirmed, 1)
		records.Unconfirmed.Send(c.t.Name(), "")
	case o.end == endless:
		c.runs.SetAside(account.TimedOut, 1)
	case isOurs, c.budget.spent, o.end == undecided, s.repeatedCallBlocks(o),
		c.realTime && o.has(running), !o.has(returned):
		c.runs.SetAside(account.Inconclusive, 1)
	default:
		c.runs.Passed++
		s.noteUncompared(o) // records which results could not be compared
	}
	return ""
}
