package sim

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"strings"
	"sync"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/internal/base/detector"
	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/trace"
)

// env implements core.Env for one incarnation of a node.
type env struct {
	world       *World
	node        *Node
	incarnation int
	label       string         // the node's name and the incarnation, such as "g1#0"
	resource    choice.Touched // tracks accesses to the node's state, to find steps that depend on each other
	dead        bool
	steady      steadyClock // the node's monotonic clock

	tasks         []*task
	names         map[string]*int // how many tasks were started with each name
	root          *simContext
	timedContexts []*simContext // contexts that may still time out
	random        *rand.Rand
	logger        *slog.Logger

	rules    []*nodeRules     // the invariants and obligations that the node has declared
	unmet    *strings.Builder // collects the description of a broken obligation; otherwise nil
	spurious spuriousWakeUp
	// unchangedStep is the latest step after which the rules need no check; see nodeRules.Unchanged.
	unchangedStep uint64

	returned    bool // its boot task has returned
	afterReturn func()
}

var _ core.Env = (*env)(nil)

// run is the boot task.
func (e *env) run() {
	e.node.boot(e)
	e.returned = true
	if e.afterReturn != nil {
		e.world.after(0, 0, e.afterReturn)
	}
}

// onReturn calls f between two steps once the boot task has returned, unless the node crashes before.
func (e *env) onReturn(f func()) {
	e.afterReturn = func() {
		if !e.dead {
			f()
		}
	}
	if e.returned {
		e.world.after(0, 0, e.afterReturn)
	}
}

// callingTask returns the calling task, for a method that may wait. For a task of a dead node it does not return.
//
//go:norace
func (e *env) callingTask() *task {
	e.world.checkCaller()
	t := e.world.current
	if t == nil || t.env != e {
		e.panicOutsideTask(t)
	}
	if e.dead {
		t.abandon()
	}
	return t
}

// checkAlive is callingTask for methods that do not wait: they may also be called from outside the tasks.
//
//go:norace
func (e *env) checkAlive() {
	e.world.checkCaller()
	if e.dead {
		if t := e.world.current; t != nil && t.env == e {
			t.abandon()
		}
	}
}

// panicOutsideTask panics because a blocking method was called from a place that cannot block.
func (e *env) panicOutsideTask(t *task) {
	if t == nil {
		panic(fmt.Sprintf("sim: the environment of %s was asked to wait outside its tasks; a goroutine that a "+
			"go statement started is no task: use env.Go", e.label))
	}
	panic(fmt.Sprintf("sim: the environment of %s was asked to wait by %s, a task of another",
		e.label, t.lane.Name()))
}

func (e *env) Go(name string, f func()) {
	// In a build with the race detector, the methods of env hide the simulator's own memory accesses from it.
	if detector.Built {
		defer detector.Hide().Restore()
	}
	e.checkAlive()
	if !e.dead {
		e.noteEffect("starts a task")
		e.start(name, e.world.current, e.world.injector.beforeStart(f))
		e.maybeYield()
	}
}

func (e *env) Rand() *rand.Rand {
	if detector.Built {
		defer detector.Hide().Restore()
	}
	e.checkAlive()
	e.world.touch(e.world.resourceBit(&e.resource)) // Steps that touch the same resource depend on each other.
	if e.random == nil {
		e.world.unchecked.Random = true // The report lists random numbers among what is not checked.
		s := choice.NewStream(choice.Seed, e.label)
		seed := e.world.choose(s, 1<<31, nil)
		if e.world.Keeping() { // Only a trace that is kept needs the text.
			e.world.describeChoice(s, seed, e.world.now, e.lane().Name(), "draws other random numbers")
		}
		var source rand.Source = rand.NewPCG(uint64(seed), s.ID())
		if e.world.races != nil {
			source = hiddenSource{source}
		}
		e.random = rand.New(source)
	}
	return e.random
}

func (e *env) NewLocker() sync.Locker {
	e.checkAlive()
	return &locker{env: e}
}

func (e *env) NewSignal() core.Signal {
	e.checkAlive()
	return &signal{env: e}
}

func (e *env) Yield(point string) {
	e.callingTask().park(waitPoint, point, e.world.now, e.world.event)
	e.world.injector.mayDelay()
}

func (e *env) Rare(point string) bool {
	if detector.Built {
		defer detector.Hide().Restore()
	}
	e.checkAlive()
	return e.world.rare(point)
}

func (e *env) Note(event core.Event) {
	if detector.Built {
		defer detector.Hide().Restore()
	}
	e.checkAlive()
	if !e.dead {
		e.noteEffect("notes a fact")
		e.note(event)
		e.checkAlive() // an observer may have crashed the node
	}
}

func (e *env) Log() *slog.Logger {
	if detector.Built {
		defer detector.Hide().Restore()
	}
	e.checkAlive()
	if e.logger == nil {
		e.logger = slog.New(&logHandler{env: e})
	}
	return e.logger
}

func (e *env) Listen(network, addr string) (core.Endpoint, error) {
	if detector.Built {
		defer detector.Hide().Restore()
	}
	e.checkAlive()
	if e.dead {
		return nil, fmt.Errorf("%s: listen on %s: %w", e.node.name, addr, core.ErrClosed)
	}
	return e.world.net.listen(e, network, addr)
}

func (e *env) Sleep(ctx context.Context, d time.Duration) error {
	if detector.Built {
		defer detector.Hide().Restore()
	}
	t := e.callingTask()
	if endCause(ctx) != nil {
		d = 0
	}
	t.waitUnder(ctx)
	t.park(waitSleep, "", e.dueAfter(d), e.world.event)
	t.doneWaiting()
	err := endCause(ctx)
	e.world.injector.mayDelay()
	return err
}

// lane returns the trace lane, which names the owner of an event: the running task, or the node if none of its tasks
// runs.
func (e *env) lane() *trace.Lane {
	if t := e.world.current; t != nil && t.env == e {
		return &t.lane
	}
	return &e.node.lane
}
