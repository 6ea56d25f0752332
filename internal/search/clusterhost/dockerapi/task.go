package dockerapi

import (
	"bytes"
	"io"
	"iter"
	"os"
	"slices"
	"time"
)

// scheduler runs coroutines, one at a time and in the order in which they were spawned.
type scheduler struct {
	host    Host
	tasks   []*task
	current *task // current is nil while the host has control.
}

type task struct {
	resume func() (struct{}, bool)
	stop   func()
	yield  func(struct{}) bool
	ready  func() bool // ready is the condition for which the task waits.
}

// spawn adds a coroutine. It begins in the current or the next call of run.
func (s *scheduler) spawn(body func()) {
	t := &task{ready: func() bool { return true }}
	t.resume, t.stop = iter.Pull(func(yield func(struct{}) bool) {
		t.yield = yield
		body()
	})
	s.tasks = append(s.tasks, t)
}

// run resumes coroutines until all of them wait.
func (s *scheduler) run() {
	for s.current == nil {
		i := slices.IndexFunc(s.tasks, func(t *task) bool { return t.ready() })
		if i < 0 {
			return
		}
		s.current = s.tasks[i]
		if _, waits := s.current.resume(); !waits {
			s.tasks = slices.Delete(s.tasks, i, i+1)
		}
		s.current = nil
	}
}

// await suspends the calling coroutine until a condition holds. It returns false if the run has ended first.
func (s *scheduler) await(condition func() bool) bool {
	t := s.current
	t.ready = condition
	return condition() || t.yield(struct{}{})
}

// awaitUntil is like await, with a deadline unless that is zero. The caller must check whether the condition holds or
// the deadline has passed.
func (s *scheduler) awaitUntil(deadline time.Time, condition func() bool) bool {
	if deadline.IsZero() || condition() {
		return s.await(condition)
	}
	s.host.After(max(deadline.Sub(s.host.Now()), 0), s.run)
	return s.await(func() bool { return condition() || !s.host.Now().Before(deadline) })
}

// close makes every wait return false, and lets the coroutines end.
func (s *scheduler) close() {
	for len(s.tasks) > 0 {
		s.current, s.tasks = s.tasks[0], s.tasks[1:]
		s.current.stop()
	}
}

// Peer is the other end of a Conn: the test, or the server of a container.
type Peer interface {
	Send(data []byte) // Send may keep the data.
	End()
}

// Conn is the engine's end of a connection.
type Conn struct {
	tasks    *scheduler
	peer     Peer
	received bytes.Buffer
	ended    bool
	deadline time.Time // A read fails at this time, unless it is zero.
}

// Receive takes what the peer has sent.
func (c *Conn) Receive(data []byte) {
	c.received.Write(data)
	c.tasks.run()
}

// ReceiveEnd notes that the peer sends no more.
func (c *Conn) ReceiveEnd() {
	c.ended = true
	c.tasks.run()
}

// stream is a Conn as a coroutine uses it.
type stream struct{ *Conn }

func (s stream) Read(data []byte) (int, error) {
	continues := s.tasks.awaitUntil(s.deadline, func() bool { return s.received.Len() > 0 || s.ended })
	switch {
	case s.received.Len() > 0:
		return s.received.Read(data)
	case s.ended || !continues:
		return 0, io.EOF
	}
	return 0, os.ErrDeadlineExceeded
}

func (s stream) Write(data []byte) (int, error) {
	if len(data) > 0 {
		s.peer.Send(slices.Clone(data))
	}
	return len(data), nil
}

func (s stream) Close() error {
	s.peer.End()
	return nil
}
