// Package roletest lets the tests of a role, such as a gate or a worker, see what its peers cannot see: its log, its
// facts, its counters, and whether it wastes timers or CPU time.
//
// A test starts its node with the Env of [Recorder.Wrap], runs its script, and then asks the [Recorder]. The test, not
// the simulator, chooses which rare branches the node takes. Nothing here is safe for the concurrent tasks of a real
// node.
package roletest

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/role"
)

// A Recorder records what one node does with its core.Env. It is for simulated nodes, whose tasks run one at a time.
// The zero value is ready for use.
type Recorder struct {
	// Taken lists the rare branches that the node takes.
	Taken []string

	lines    []string
	facts    []core.Event
	timeouts []*timeout // not cancelled yet
	polls    int        // the most waits in a row, on one signal, that were short and ended without a notification
}

// timeout is a context that the node has made with WithTimeout.
type timeout struct {
	length, end time.Duration // its duration, and the time at which it expires
}

// Note records a fact.
func (r *Recorder) Note(fact core.Event) { r.facts = append(r.facts, fact) }

// Rare reports whether a rare branch is listed in Taken.
func (r *Recorder) Rare(point string) bool { return slices.Contains(r.Taken, point) }

// Log returns a logger that records lines such as "WARN entries dropped entries=3".
func (r *Recorder) Log() *slog.Logger { return slog.New(handler{recorder: r}) }

// Lines returns the lines of the log that begin with a prefix.
func (r *Recorder) Lines(prefix string) (lines []string) {
	for _, line := range r.lines {
		if strings.HasPrefix(line, prefix) {
			lines = append(lines, line)
		}
	}
	return lines
}

// Logged returns an error unless the whole log consists of lines that begin with these prefixes, in this order.
func (r *Recorder) Logged(prefixes ...string) error {
	if !slices.EqualFunc(r.lines, prefixes, strings.HasPrefix) {
		return fmt.Errorf("the log is\n\t%s\nand its lines should begin with\n\t%s", strings.Join(r.lines, "\n\t"),
			strings.Join(prefixes, "\n\t"))
	}
	return nil
}

// Facts returns the recorded facts of one type.
func Facts[T core.Event](r *Recorder) (facts []T) {
	for _, fact := range r.facts {
		if fact, ok := fact.(T); ok {
			facts = append(facts, fact)
		}
	}
	return facts
}

// Counts returns the counters that are not zero, by name.
func Counts(counters []role.Counter) map[string]int {
	counts := map[string]int{}
	for _, c := range counters {
		if n := c.Count.Load(); n > 0 {
			counts[c.Name] = int(n)
		}
	}
	return counts
}

// maxPolls is how often in a row a task may sleep for at most a millisecond without being notified.
const maxPolls = 20

// CheckNoWaste returns an error if the node has polled instead of sleeping until it has work, or has left the context
// of a timeout uncancelled for a second after its end. now is the time of the clock that Wrap was given.
func (r *Recorder) CheckNoWaste(now time.Duration) error {
	if r.polls > maxPolls {
		return fmt.Errorf("a task has polled %d times in a row", r.polls)
	}
	for _, t := range r.timeouts {
		if now-t.end > time.Second {
			return fmt.Errorf("the context of a timeout of %v, which ended at %v, was never cancelled", t.length, t.end)
		}
	}
	return nil
}

// Wrap returns the Env for a new process of the node. now is a clock that also works outside the node's tasks.
func (r *Recorder) Wrap(env core.Env, now func() time.Duration) core.Env {
	r.timeouts = nil // A process that crashed has cancelled nothing.
	return &recordingEnv{env, r, now}
}

type recordingEnv struct {
	core.Env
	recorder *Recorder
	now      func() time.Duration
}

func (e *recordingEnv) Log() *slog.Logger { return e.recorder.Log() }

func (e *recordingEnv) Rare(point string) bool { return slices.Contains(e.recorder.Taken, point) }

func (e *recordingEnv) Note(fact core.Event) {
	e.recorder.Note(fact)
	e.Env.Note(fact)
}

func (e *recordingEnv) WithTimeout(parent context.Context, d time.Duration) (context.Context, context.CancelFunc) {
	ctx, cancel := e.Env.WithTimeout(parent, d)
	r, open := e.recorder, &timeout{d, time.Duration(core.Instant(e.now()).Add(d))}
	r.timeouts = append(r.timeouts, open)
	return ctx, func() {
		r.timeouts = slices.DeleteFunc(r.timeouts, func(t *timeout) bool { return t == open })
		cancel()
	}
}

func (e *recordingEnv) NewSignal() core.Signal {
	return &signal{Signal: e.Env.NewSignal(), recorder: e.recorder}
}

// A signal counts the short waits in a row that ended without a notification.
type signal struct {
	core.Signal
	recorder *Recorder
	polls    int
}

func (s *signal) Wait(ctx context.Context, d time.Duration) error {
	err := s.Signal.Wait(ctx, d)
	s.polls++
	if d <= 0 || d > time.Millisecond || !errors.Is(err, core.ErrElapsed) {
		s.polls = 0
	}
	s.recorder.polls = max(s.recorder.polls, s.polls)
	return err
}

// WithClosedEndpoints returns an Env whose endpoints fail as soon as they are used.
func WithClosedEndpoints(env core.Env) core.Env { return closingEnv{env} }

type closingEnv struct{ core.Env }

func (e closingEnv) Listen(network, address string) (core.Endpoint, error) {
	endpoint, err := e.Env.Listen(network, address)
	if err != nil {
		return nil, err
	}
	return endpoint, endpoint.Close()
}

type handler struct {
	recorder *Recorder
	attrs    []slog.Attr
}

func (handler) Enabled(_ context.Context, level slog.Level) bool { return level >= slog.LevelInfo }

func (h handler) WithGroup(string) slog.Handler { return h }

func (h handler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return handler{h.recorder, slices.Concat(h.attrs, attrs)}
}

func (h handler) Handle(_ context.Context, record slog.Record) error {
	words := []string{record.Level.String(), record.Message}
	for _, attr := range slices.AppendSeq(slices.Clone(h.attrs), record.Attrs) {
		words = append(words, attr.String())
	}
	h.recorder.lines = append(h.recorder.lines, strings.Join(words, " "))
	return nil
}
