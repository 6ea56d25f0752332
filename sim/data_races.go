package sim

import (
	"fmt"
	"math/rand/v2"
	"runtime"

	"github.com/windtunnel/windtunnel/internal/base/detector"
	"github.com/windtunnel/windtunnel/sim/internal/frames"
	"github.com/windtunnel/windtunnel/sim/internal/source"
)

// This file lets Go's race detector watch the tasks of a World; see Config.DataRaces.
//
// There is one boundary: the World's goroutines are hidden from the detector, except within task.call. When a task
// calls back into the simulator, its accesses to the World may be reported, and isInSimulator discards those reports.
// So a new method of the simulator needs no code for the detector. A report is slow, though, so the methods that most
// steps call hide themselves.

// Unwatched calls f, whose accesses and native locks the race detector ignores; see Config.DataRaces. Use it in a task
// for the test's own bookkeeping, such as a count of the nodes that hold a lock. In any other run it only calls f.
func Unwatched(f func()) {
	defer detector.Hide().Restore()
	f()
}

// raceWatch is the state of a World's search for data races.
type raceWatch struct {
	past        detector.Edge // happens after every step so far
	scripts     detector.Edge // happens after every step of a script; see isScript
	world       *World
	session     *detector.Session // nil before Run
	isSelfCheck bool

	origins     map[*task]*origin
	byGoroutine map[int]*origin
	ofTest      []*origin // the tasks that the test has started since the last step
	found       *Failure  // the first race; tasks stay hidden after it
}

// origin says how a task was started.
type origin struct {
	started    detector.Edge
	task       *task
	parent     *origin // nil for a boot or workload task
	step       uint64
	byTestCode bool // a script (see isScript) has started the task, in a file of Config.IsTestCode
}

func newRaceWatch(w *World) *raceWatch {
	return &raceWatch{world: w, origins: map[*task]*origin{}, byGoroutine: map[int]*origin{}}
}

// run runs the World's loop under the detector, and returns as World.runWatched does.
//
// A race neither ends the run nor enters its trace. The detector may miss a race in one repetition of a run, for
// example while package reflect fills its caches, and the trace must be the same nevertheless.
func (r *raceWatch) run() bool {
	w := r.world
	var err error
	if !r.isSelfCheck {
		err = checkDetector()
	}
	if err == nil {
		r.session, err = detector.Begin()
	}
	if err != nil {
		r.cannotDetect(err)
		return true
	}
	defer r.session.End()
	hasEnded := w.runWatched(func(done chan<- bool) {
		detector.HideGoroutine()
		w.loopGuarded(done)
	})
	if hasEnded && w.failure == nil {
		w.failure = r.found
	}
	return hasEnded
}

func (r *raceWatch) cannotDetect(cause error) {
	if !r.isSelfCheck {
		cause = fmt.Errorf("sim: Config.DataRaces does not work with %s on %s/%s, so run this test without -race: %w",
			runtime.Version(), runtime.GOOS, runtime.GOARCH, cause)
	}
	r.world.Fail(KeyConfig, cause.Error())
}

// noteStart adds a happens-before edge to a new task from the parent that has called Env.Go. A task without a parent
// was started by the test. It is ordered after all steps so far, because the test may hand it anything, such as the
// store of a crashed node.
func (r *raceWatch) noteStart(t, parent *task) {
	defer detector.Hide().Restore()
	o := &origin{task: t, parent: r.origins[parent], step: r.world.step}
	r.origins[t] = o
	if parent == nil {
		r.ofTest = append(r.ofTest, o)
		return
	}
	o.started.Release()
	if r.isScript(parent) {
		for _, line := range frames.UnderTest(callers(), 1) {
			file, _ := source.InModule(line.File)
			o.byTestCode = r.world.config.IsTestCode(file)
		}
	}
}

// isScript reports whether a task belongs to the harness that Config.IsTestCode describes.
func (r *raceWatch) isScript(t *task) bool {
	return r.world.config.IsTestCode != nil && (t.workload || r.origins[t].byTestCode)
}

// orderTasksOfTest orders the tasks that the test has started after all steps so far. It runs between two steps,
// because acquiring r.past within a step would also order the running task.
func (r *raceWatch) orderTasksOfTest() {
	if len(r.ofTest) == 0 {
		return
	}
	r.session.Enter()
	r.past.Acquire()
	for _, o := range r.ofTest {
		o.started.Release()
	}
	r.session.Leave()
	r.ofTest = nil
}

// newCoroutine returns a coroutine for one task, because two tasks on one goroutine would be ordered. It behaves like
// iter.Pull, which cannot be used: the detector never frees the memory of such a coroutine.
func (r *raceWatch) newCoroutine(t *task) *coroutine {
	resume, parked := make(chan struct{}), make(chan struct{})
	var isStopped, hasReturned bool
	t.swap = func(struct{}) bool {
		defer detector.Hide().Restore()
		if !isStopped {
			r.leave(t)
			parked <- struct{}{}
			<-resume
		}
		if !isStopped { // A stopped task stays hidden: in production, its deferred calls never run.
			r.enter(t)
		}
		return !isStopped
	}
	go func() {
		goroutine := detector.HideGoroutine()
		defer close(parked)
		<-resume
		r.byGoroutine[goroutine] = r.origins[t]
		r.enter(t)
		defer r.leave(t)
		r.origins[t].started.Acquire()
		t.run()
		t.coroutine, hasReturned = nil, true
	}()
	isParked := true
	switchToTask := func() {
		if isParked {
			resume <- struct{}{}
			_, isParked = <-parked
		}
	}
	next := func() (struct{}, bool) {
		r.orderTasksOfTest()
		switchToTask()
		r.world.heartbeat.check()
		r.judgeReports()
		if !isParked && !hasReturned {
			runtime.Goexit()
		}
		return struct{}{}, isParked
	}
	return &coroutine{world: r.world, next: next, stop: func() {
		isStopped = true
		switchToTask()
	}}
}

func (r *raceWatch) enter(t *task) {
	if r.found == nil {
		r.session.Enter()
	}
	if r.isScript(t) {
		r.scripts.Acquire()
	}
}

func (r *raceWatch) leave(t *task) {
	if r.isScript(t) {
		r.scripts.Release()
	}
	r.past.Release()
	r.session.Leave()
}

// hiddenSource is a source of random numbers that several tasks may use, as in production.
type hiddenSource struct{ rand.Source }

func (s hiddenSource) Uint64() uint64 {
	defer detector.Hide().Restore()
	return s.Source.Uint64()
}
