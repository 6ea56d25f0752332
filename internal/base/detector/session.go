//go:build race && linux && (amd64 || arm64) && !go1.29

package detector

import (
	"fmt"
	"io"
	"os"
	"runtime"
	"sync"
	"sync/atomic"
	"unsafe"
)

// Session has exclusive use of Go's race detector. The detector's reports are not printed and fail no test, unless
// Forward is called. The whole process runs on one core meanwhile, so that every sync.Pool can be emptied safely
// between tasks: a reused value would add a happens-before edge that hides races.
type Session struct {
	running *thread  // the goroutine between Enter and Leave, or nil
	log     *os.File // receives the reports
	offset  int64    // position in log of the first report that is not read yet
	config  Config
	before  options // the detector's options before the session
	cores   int     // GOMAXPROCS before the session
}

// Supported reports whether a session can begin in this build.
const Supported = true

var (
	turn    sync.Mutex // held from Begin to End
	session *Session   // nil outside a session
)

// Begin waits until no other session is open. The detector then forgets all earlier accesses.
func Begin(config Config) (*Session, error) {
	// This package accesses the detector's private data structures, so it first checks their memory layout.
	layout.once.Do(func() { layout.err = checkLayout() })
	if layout.err != nil {
		return nil, layout.err
	}
	log, err := os.CreateTemp("", "windtunnel-races")
	if err != nil {
		return nil, fmt.Errorf("create a file for the reports: %w", err)
	}
	_ = os.Remove(log.Name()) // The open file stays usable without its name.
	turn.Lock()
	s := &Session{config: config, log: log, cores: runtime.GOMAXPROCS(1)}
	s.before = setOptions(options{reportFile: int32(log.Fd()), isUncounted: true})
	setSession(s)
	forgetAccesses()
	return s, nil
}

// End has the detector forget the accesses of the session, and work as usual again.
func (s *Session) End() {
	forgetAccesses()
	setSession(nil)
	setOptions(s.before)
	unread, _ := s.Reports() // the races that were reported after the last step
	for _, r := range unread {
		s.Forward(r)
	}
	runtime.GOMAXPROCS(s.cores)
	turn.Unlock()
	_ = s.log.Close() // All reports have been read.
}

//go:norace
func setSession(s *Session) { session = s }

// Enter makes the calling goroutine the running task. The goroutine must have called HideGoroutine.
func (s *Session) Enter() {
	if !s.config.KeepsPools {
		emptyPools()
	}
	s.running = currentThread()
}

// Leave ends the turn of the running task. The task stays hidden until its next Enter, even if it calls Restore.
func (s *Session) Leave() { s.running = nil }

// Reports returns the data races of the whole process since the last call.
func (s *Session) Reports() ([]Report, error) {
	if !takeReported() {
		return nil, nil
	}
	text, err := io.ReadAll(io.NewSectionReader(s.log, s.offset, 1<<40))
	if err != nil {
		return nil, fmt.Errorf("read the detector's reports: %w", err)
	}
	s.offset += int64(len(text))
	return parseReports(string(text))
}

// Forward prints and counts a report as the detector does without a session, so that go test fails.
func (*Session) Forward(r Report) {
	fmt.Fprint(os.Stderr, separator+r.text+separator)
	atomic.AddInt32(reportCount, 1)
}

// HideGoroutine has the detector ignore the accesses and the synchronization of the calling goroutine from now on,
// except between Reveal and Restore. It returns the number that the goroutine has in reports.
//
//go:norace
func HideGoroutine() (goroutine int) {
	t := currentThread()
	t.setHidden(true)
	return int(t.id)
}

// Visibility is the state before Hide or Reveal: write defer detector.Hide().Restore().
type Visibility struct{ isHidden bool }

// Hide has the detector ignore the accesses and the synchronization of the caller, if that is the running task.
func Hide() Visibility { return Visibility{isHidden: true}.swap() }

// Reveal is the opposite of Hide.
func Reveal() Visibility { return Visibility{}.swap() }

// HideInternals is Hide for the inside of a type that synchronizes tasks, unless Config.ShowsInternals is set.
//
//go:norace
func HideInternals() Visibility {
	if t := runningCaller(); t != nil && session.config.ShowsInternals {
		return Visibility{t.isHidden()}
	}
	return Hide()
}

// Acquire is Edge.Acquire, unless the task was already hidden when v was saved. So the check of an invariant, which
// runs hidden, may query a synchronizing type without creating a happens-before edge.
func (v Visibility) Acquire(e *Edge) {
	if !v.isHidden {
		e.Acquire()
	}
}

// IsTask reports whether the caller is the running task of a session.
func IsTask() bool { return runningCaller() != nil }

// Restore undoes Hide or Reveal.
func (v Visibility) Restore() { v.swap() }

// swap gives the running task the visibility v, and returns its previous visibility. It has no effect on other callers.
//
//go:norace
func (v Visibility) swap() (before Visibility) {
	if t := runningCaller(); t != nil {
		return Visibility{t.setHidden(v.isHidden)}
	}
	return Visibility{isHidden: true}
}

// runningCaller returns the calling goroutine if it is the running task, and otherwise nil.
//
//go:norace
func runningCaller() *thread {
	if s := session; s != nil && s.running == currentThread() {
		return s.running
	}
	return nil
}

// Edge is a happens-before edge that production guarantees: what a task has done before Release happens before what a
// task does after a later Acquire. It also works in hidden code.
type Edge struct{ _ uint64 }

// Release orders all that the running task has done so far before later calls of Acquire.
func (e *Edge) Release() { e.announce(runtime.RaceReleaseMerge) }

// Acquire orders the running task after the edge.
func (e *Edge) Acquire() { e.announce(runtime.RaceAcquire) }

// announce applies a release or acquire operation of the detector to the edge, even if the running task is hidden.
//
//go:norace
func (e *Edge) announce(operation func(unsafe.Pointer)) {
	if t := runningCaller(); t != nil {
		wasHidden := t.setHidden(false)
		operation(unsafe.Pointer(e))
		t.setHidden(wasHidden)
	}
}
