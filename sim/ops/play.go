package ops

import (
	"fmt"
	"runtime"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/program"
	"github.com/windtunnel/windtunnel/internal/simlib/findings/account"
)

// progress says what a test process has done: how many programs it has tried, and in how many concurrent runs. A
// program is a generated set of concurrent calls on the type under test.
type progress struct {
	Programs, Runs int
	Misuse         string `json:",omitempty"` // calls that panic even sequentially, if no program could run
	Refused        bool   `json:",omitempty"` // the constructor has ended the test instead of returning a value
	FailedTest     bool   `json:",omitempty"` // an operation has failed the test, as t.Error does
	RealTime       bool   `json:",omitempty"` // Work.RealTime was set
	// Undecided is the number of programs with a run that never ended, so that the process was abandoned.
	Undecided int `json:",omitempty"`

	Called calledOperations `json:",omitzero"`

	runs account.Account // A program that gets no concurrent run counts as one run.
}

// seededProgress is the progress that a process reports under the seeded scheduler of `windtunnel test`. Do not add a
// field: encoding each field as JSON passes scheduling points, and failure files identify points by number.
type seededProgress struct {
	Programs, Runs    int
	Misuse            string `json:",omitempty"`
	Refused, RealTime bool   `json:",omitempty"`
	Undecided         int    `json:",omitempty"`
}

// reported returns what a process reports when its work is done.
func (p progress) reported(w program.Work) any {
	if w.Seeded {
		return seededProgress{p.Programs, p.Runs, p.Misuse, p.Refused, p.RealTime, p.Undecided}
	}
	return p
}

// String says what a test without a finding has done.
func (p progress) String() string {
	return strings.Join(append([]string{p.describeRuns()}, p.runs.Lines()...), "\n")
}

func (p progress) describeRuns() string {
	switch {
	case p.Runs == 0:
		return "no program was run: each waits for a lock, or for goroutines from before the test; " +
			"`windtunnel test` can run them"
	case p.RealTime:
		return fmt.Sprintf("ran %d programs in %d runs for panics and data races only, because the type uses "+
			"goroutines or timers from before the test; `windtunnel test` looks for all bugs", p.Programs, p.Runs)
	}
	return fmt.Sprintf("ran %d programs in %d runs, as this machine scheduled them", p.Programs, p.Runs)
}

const (
	// maxGoroutines is the number of goroutines, left behind by earlier runs, at which a process ends.
	maxGoroutines = 20000
	// maxSeededGoroutines is the same limit under the seeded scheduler, where leftover goroutines share the clock of
	// all later runs.
	maxSeededGoroutines = 300
	// minMisused is the number of programs that must all panic in a sequential order before the test is reported as
	// misusing the type. Fewer programs may all have an invalid order of calls by chance.
	minMisused = 20
)

// runPrograms runs programs until the first finding, the end of the work, or a run that leaves the process unusable
// (c.processUnusable). It reports the progress to the parent process.
func (c *checker) runPrograms(w program.Work) (*program.Finding, progress) {
	out := reporter(w)
	var done progress
	// A rare control run tests whether a sequential run can also give the wrong result, rarely and at random.
	c.runs, c.isShrinking, c.rareControl = account.Account{}, w.Only != "" && !w.Seeded, w.IsRareControl()
	watchesTest := !w.Seeded && !c.t.Failed() // windtunnel test sees such a failure by itself.
	started, limit := time.Now(), maxGoroutines
	if w.Seeded {
		limit = maxSeededGoroutines
	}
	// Repeats says that the program is known to fail, and Specify asks only for its sequential results. Neither gets a
	// budget, which limits the steps of a run.
	if !w.Repeats && !w.Specify {
		c.budget = c.newBudget()
	}
	for (w.For == 0 || time.Since(started) < w.For) && runtime.NumGoroutine() < limit &&
		!c.processUnusable && !c.constructorFailed {
		p, ok := c.next(w, done.Programs)
		if !ok || c.isSurveyOver() {
			break
		}
		done.Programs++
		if len(p.Beside) == 0 {
			continue
		}
		if w.Specify { // The parent process wants only the sequential results.
			c.specifyPlain(p, func(s program.Specification) { out.Report(program.SpecifiedWord, s) })
			break
		}
		out.Report(program.BeginsWord, program.Begun{
			Test: c.t.Name(), Program: p.String(), Calls: c.describeAll(p, nil),
		})
		this := w
		if left := w.For - time.Since(started); w.For > 0 && (w.Each == 0 || left < w.Each) {
			this.Each = max(left, 1)
		}
		found, runs := c.checkProgram(p, this, out)
		done.Runs, done.runs = done.Runs+runs, c.runs
		if !w.Seeded { // Report now, because the next program may crash the process.
			out.Report(program.AccountWord, c.runs)
		}
		// If w.Only is set, findings of other kinds are ignored.
		if found != nil && (w.Only == "" || found.Kind == w.Only) {
			out.Report(program.FindingWord, found)
			out.Report(program.DoneWord, done.reported(w))
			return found, done
		}
		if watchesTest && w.Only == "" && c.t.Failed() {
			done.FailedTest = true
			break
		}
	}
	if done.Runs == 0 && (done.Programs >= minMisused || w.Programs != nil) {
		done.Misuse = c.misuse
	}
	done.Called = c.called
	done.Refused = !c.processUnusable && c.constructorFailed
	if c.processUnusable {
		done.Undecided = 1
	}
	out.Report(program.DoneWord, done.reported(w))
	return nil, done
}

// next returns the program with a number, from 0.
func (c *checker) next(w program.Work, number int) (program.Program, bool) {
	if w.Programs == nil {
		return c.generate(w.Seed, w.First+uint64(number)), w.Count == 0 || number < w.Count
	}
	if number >= len(w.Programs) {
		return program.Program{}, false
	}
	p, err := program.Parse(w.Programs[number])
	if err != nil {
		panic(err) // the parent process has already parsed this program
	}
	return p, true
}

// firstRuns is the number of concurrent runs that come before the sequential runs, if a program is known to fail; see
// program.Work.Repeats.
const firstRuns = 10

// minRuns is the number of concurrent runs that a program has even if its time is over: on a busy machine, the
// sequential runs alone may take longer.
const minRuns = 3

// checkProgram runs a program in each sequential order to learn its valid results, and then concurrently until a run
// fails or a limit of w is reached.
func (c *checker) checkProgram(
	p program.Program, w program.Work, out program.Reporter,
) (found *program.Finding, runs int) {
	started := time.Now()
	more := func() bool {
		return (w.Runs == 0 || runs < w.Runs) && (w.Each == 0 || runs < minRuns || time.Since(started) < w.Each) &&
			!c.processUnusable && !c.constructorFailed && !c.isSurveyOver()
	}
	var first []outcome
	if c.survey != nil && c.acceptsAnyResult {
		first, runs = c.runUntilSuspect(p, w.Runs)
		if first == nil {
			return nil, runs
		}
		runs++
	}
	if w.Repeats {
		out.Report(program.ConcurrentWord, true)
		for ; runs < firstRuns && more(); runs++ {
			first = append(first, c.runConcurrently(p))
		}
	}
	s, ok := c.specificationOf(p)
	if !ok {
		c.notePlanned(p)
		c.runs.Started++
		c.runs.SetAside(account.NoOrder, 1+len(first))
		return nil, runs - len(first)
	}
	out.Report(program.ConcurrentWord, true)
	concurrent := time.Now()
	judge := func(o outcome) *program.Finding {
		kind := s.judgeAndCount(o)
		if kind == "" {
			return nil
		}
		f := &program.Finding{Kind: kind, Test: c.t.Name(), Program: p.String(), Took: time.Since(concurrent)}
		f.Causes = causesOf(p, kind, s, o)
		f.Text = c.describe(p, f, s, o)
		return f
	}
	for i, o := range first {
		if f := judge(o); f != nil {
			c.runs.SetAside(account.Interrupted, len(first)-i-1)
			return f, runs
		}
	}
	for more() {
		runs++
		if f := judge(c.runConcurrently(p)); f != nil {
			return f, runs
		}
	}
	return nil, runs
}
