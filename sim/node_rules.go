package sim

import (
	"cmp"
	"context"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/internal/simlib/frames"
)

// These are the prefixes of the keys of failures of core.Rules. The name of the rule follows.
const (
	keyInvariant  = "invariant: "
	keyObligation = "obligation: "
)

// timerTolerance allows for loops that round their sleep up.
const timerTolerance = 2 * time.Millisecond

// nodeRules implements core.Rules: it checks the invariants and obligations that the code of one node declares. "The
// loop" is the node's event loop, the task that sleeps on the signal wake.
type nodeRules struct {
	env  *env
	ctx  context.Context
	wake *signal // wakes the node's event loop; nil without a loop

	afterStep, beforeSleep []func()
	owed                   []obligation // obligations that were not done at the last check
	mayWake                bool         // the loop may be woken spuriously
	ended                  bool
}

type obligation struct {
	core.Obligation
	at    time.Duration
	stack []uintptr // nil in a run that keeps no trace: recording it costs more than checking the obligation
}

// NewRules implements core.NewRules.
func (s *signal) NewRules(ctx context.Context, wake core.Signal) core.Rules {
	e := s.env
	if e.world.config.IgnoreRules {
		return nil
	}
	r := &nodeRules{env: e, ctx: ctx}
	if wake != nil {
		r.wake = s
		if s.loop == nil {
			s.loop = &loopState{wokeAt: e.Now()}
		}
	}
	e.rules = append(e.rules, r)
	return r
}

func (r *nodeRules) AfterStep(check func()) { r.afterStep = append(r.afterStep, check) }

func (r *nodeRules) BeforeSleep(check func()) {
	r.requireLoop()
	r.beforeSleep = append(r.beforeSleep, check)
}

func (r *nodeRules) AllowSpuriousWakeUps() {
	r.requireLoop()
	r.mayWake = true
}

// requireLoop fails the run if the rules have no loop, since a check would never be made then.
func (r *nodeRules) requireLoop() {
	if r.wake == nil {
		r.env.world.Fail(KeyConfig, "sim: these rules have no loop: pass its Signal to core.NewRules"+
			inBrackets(callerUnderTest()))
	}
}

func (r *nodeRules) Assert(holds bool, name string) {
	if !holds && r.ctx.Err() == nil {
		r.env.world.Fail(keyInvariant+name, r.describeBroken(name, callers()))
	}
}

// FailRule is like a failed Assert, with a line of values. The load tester's gate, manager and worker call it through a
// helper. If key is not empty, it replaces the key that follows from the name.
func (r *nodeRules) FailRule(key, name, values string) {
	if r.ctx.Err() == nil {
		r.env.world.Fail(cmp.Or(key, keyInvariant+name), r.describeBroken(name, callers()[1:])+"\n"+values)
	}
}

// Unchanged says that the running step has changed nothing that the node's rules read, so they are not checked after
// it. The load tester's worker calls it, which wakes every few milliseconds only to read its clock.
func (r *nodeRules) Unchanged() { r.env.unchangedStep = r.env.world.step }

func (r *nodeRules) describeBroken(name string, stack []uintptr) string {
	return fmt.Sprintf("sim: the rule %q does not hold in step %d, of %s: at %s",
		name, r.env.world.step, r.env.lane().Name(), describeCalls(stack))
}

func (r *nodeRules) Owe(o core.Obligation) {
	if o.Name == "" || o.Done == nil {
		r.env.world.Fail(KeyConfig, "sim: an obligation needs Name and Done"+inBrackets(callerUnderTest()))
		return
	}
	if r.ended { // The loop has returned. Resume the checks, since its early return may be the bug.
		r.ended, r.env.rules = false, append(r.env.rules, r)
	}
	owed := obligation{Obligation: o, at: r.env.world.now}
	if r.env.world.Keeping() { // the run keeps its trace
		owed.stack = callers()
	}
	r.owed = append(r.owed, owed)
}

func (r *nodeRules) Runs(name string) bool {
	runs := slices.ContainsFunc(r.env.tasks, func(t *task) bool { return t.name == name })
	if unmet := r.env.unmet; !runs && unmet != nil { // set while a broken obligation is being described
		fmt.Fprintf(unmet, "\nexpected a task %s, but the node has none", name)
	}
	return runs
}

func (r *nodeRules) Awake() bool {
	return r.wake != nil && !r.sleeps() && !r.hasReturned() && !r.lacksLoop()
}

// lacksLoop reports whether the loop of the rules was never started, or has returned before its first sleep. The loop's
// task is unknown until it first sleeps. So while the node has any task, the loop gets Config.WorkloadBound to start.
func (r *nodeRules) lacksLoop() bool {
	return r.wake != nil && r.wake.loop.task == nil &&
		(len(r.env.tasks) == 0 || r.env.Now().Sub(r.wake.loop.wokeAt) > r.env.world.config.WorkloadBound)
}

func (r *nodeRules) WakesBy(at core.Instant) bool {
	wakes := r.Awake() || r.sleeps() && r.wake.loop.until <= max(at, r.env.Now()).Add(timerTolerance)
	if unmet := r.env.unmet; !wakes && unmet != nil {
		unmet.WriteString("\n" + r.DescribeLateLoop(at))
	}
	return wakes
}

// DescribeLateLoop says why WakesBy is false. The load tester's gate, manager and worker call it, too.
func (r *nodeRules) DescribeLateLoop(at core.Instant) string {
	return fmt.Sprintf("expected the loop to wake within %v, but %s", max(at.Sub(r.env.Now()), 0), r.describeLoop())
}

// describeLoop says what the loop does if it is not awake.
func (r *nodeRules) describeLoop() string {
	const century = 100 * 365 * 24 * time.Hour
	if !r.sleeps() {
		return "it does not run"
	}
	left := r.wake.loop.until.Sub(r.env.Now())
	if left > century {
		return "it sleeps without a timer"
	}
	return fmt.Sprintf("its timer ends in %v", left)
}

func (r *nodeRules) sleeps() bool {
	return r.wake != nil && r.wake.notifier.waiter != nil && !r.wake.notifier.notified
}

func (r *nodeRules) hasReturned() bool {
	return r.wake != nil && r.wake.loop.task != nil && r.wake.loop.task.ended
}

// checkRules is called at the end of each step of a node that has rules.
func (t *task) checkRules() {
	e, ended, isUnchanged := t.env, false, t.env.unchangedStep == t.env.world.step
	// e.spurious records that the simulator has woken a loop for no reason, to check that it finds nothing to do.
	if e.spurious.task != t {
		e.spurious = spuriousWakeUp{} // This step may have given the loop real work.
	}
	for _, r := range e.rules {
		r.ended = r.ctx.Err() != nil
		if !r.ended && e.world.failure == nil && !isUnchanged {
			r.check(t)
			r.ended = r.hasReturned() && len(r.owed) == 0
		}
		ended = ended || r.ended
	}
	if ended {
		e.rules = slices.DeleteFunc(e.rules, func(r *nodeRules) bool { return r.ended })
	}
	if e.world.config.SpuriousWakeUps {
		t.mayWakeLoop()
	}
}

func (r *nodeRules) check(t *task) {
	if len(r.owed) > 0 && !r.Awake() {
		r.owed = slices.DeleteFunc(r.owed, func(o obligation) bool { return o.Done() })
		for i := range r.owed {
			if o := &r.owed[i]; o.Served == nil || !o.Served() {
				o.fail(t, r.lacksLoop())
			}
		}
	}
	for _, check := range r.afterStep {
		check()
	}
	if r.sleeps() && r.wake.loop.task == t {
		for _, check := range r.beforeSleep {
			check()
		}
	}
}

// fail reports that nothing serves the obligation after the present step of a task.
func (o *obligation) fail(t *task, lacksLoop bool) {
	w, how := t.env.world, "ends"
	if !t.ended {
		how = "waits" + inBrackets(callerUnderTest())
	}
	if lacksLoop {
		how += "; no task has ever waited on the Signal of its loop"
	}
	incurred := fmt.Sprintf("+%v", o.at)
	if o.stack != nil {
		incurred += ", at " + describeCalls(o.stack)
	}
	w.Fail(keyObligation+o.Name, fmt.Sprintf("sim: no task or timer serves it%s after step %d, in which %s %s; "+
		"it was incurred at %s%s", inBrackets(o.Subject), w.step, t.lane.Name(), how, incurred, o.unmetIn(t.env)))
}

// unmetIn calls Served again, and returns a line for each task and timer that Served has looked for and not found.
func (o *obligation) unmetIn(e *env) string {
	if o.Served == nil {
		return "\nexpected the loop to be awake, because only the loop can serve it"
	}
	e.unmet = &strings.Builder{}
	defer func() { e.unmet = nil }()
	o.Served()
	return e.unmet.String()
}

func callers() []uintptr {
	stack := make([]uintptr, 12)
	return stack[:runtime.Callers(3, stack)]
}

// describeCalls returns the innermost lines of the code under test in a stack.
func describeCalls(stack []uintptr) string {
	var lines []string
	for _, line := range frames.UnderTest(stack, 4) {
		lines = append(lines, line.String()+" in "+line.Name())
	}
	return strings.Join(lines, ", from ")
}
