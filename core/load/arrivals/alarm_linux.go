//go:build !windtunnel_portable

package arrivals

import (
	"context"
	"os"
	"runtime"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"github.com/windtunnel/windtunnel/core"
)

const (
	// minSleep is the minimum sleep of the pacer, the task that starts requests on time. Shorter sleeps would wake it
	// more often, only to avoid delays that are too small to matter.
	minSleep = 50 * time.Microsecond
	// maxBlocked is the maximum sleep in which the pacer keeps its thread.
	maxBlocked = time.Millisecond
)

// blocked is the number of pacers that keep their threads while they sleep.
var blocked atomic.Int64

// alarm wakes the pacer. Go's own timers have a resolution of about a millisecond when a process has nothing else to
// do (golang/go#44343). The system's timerfd wakes it within tens of microseconds, and takes no CPU time until
// then.
//
// Waiting for the timerfd through Go's network poller costs more than a short sleep itself. So in short sleeps the
// pacer blocks in the system call, and keeps its thread and its place in the scheduler (a P). At least one P always
// remains for responses that arrive meanwhile.
type alarm struct {
	env core.Env
	fd  int // a non-blocking timerfd, for waits through Go's poller
	// file reads from fd. It is nil if no timerfd can be used.
	file     *os.File
	blocking int         // a timerfd whose read blocks; -1 if there is none
	release  func() bool // stops watching the context
}

// newAlarm returns an alarm that also wakes the pacer when ctx ends. close must be called.
func newAlarm(ctx context.Context, env core.Env) *alarm {
	a := &alarm{env: env, blocking: -1, release: func() bool { return true }}
	fd, err := unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_NONBLOCK|unix.TFD_CLOEXEC)
	if err != nil {
		return a // for example because there are too many open files
	}
	a.fd, a.file = fd, os.NewFile(uintptr(fd), "timerfd")
	if a.file.SetDeadline(time.Time{}) != nil { // Go's poller does not support the timerfd
		a.close()
		a.file = nil
		return a
	}
	a.release = context.AfterFunc(ctx, func() { _ = a.file.SetReadDeadline(time.Unix(1, 0)) })
	if fd, err = unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_CLOEXEC); err == nil {
		a.blocking = fd
	}
	return a
}

// wait returns after d, or when ctx ends. The end of ctx may be noticed up to maxBlocked later.
func (a *alarm) wait(ctx context.Context, d time.Duration) {
	d = max(d, minSleep)
	if d <= maxBlocked && a.block(d) {
		return
	}
	if a.file != nil && set(a.fd, d) {
		var expirations [8]byte
		if _, err := a.file.Read(expirations[:]); err == nil || ctx.Err() != nil {
			return
		}
	}
	_ = a.env.Sleep(ctx, d) // the caller checks whether the context has ended
}

// block sleeps and keeps the thread. It returns false if it did not sleep, as when too many pacers block already.
func (a *alarm) block(d time.Duration) bool {
	if a.blocking < 0 {
		return false
	}
	defer blocked.Add(-1)
	if blocked.Add(1) >= int64(runtime.GOMAXPROCS(0)) {
		return false
	}
	began := time.Now()
	runtime.Gosched() // let the requests that were just started run first: they are queued on this P
	d -= time.Since(began)
	if d <= 0 {
		return true
	}
	if !set(a.blocking, d) {
		return false
	}
	var expirations [8]byte
	for {
		if _, err := unix.Read(a.blocking, expirations[:]); err != unix.EINTR {
			return err == nil
		}
	}
}

// set makes a timer expire once, after d.
func set(fd int, d time.Duration) bool {
	return unix.TimerfdSettime(fd, 0, &unix.ItimerSpec{Value: unix.NsecToTimespec(int64(d))}, nil) == nil
}

func (a *alarm) close() {
	a.release()
	if a.file != nil {
		a.file.Close()
	}
	if a.blocking >= 0 {
		_ = unix.Close(a.blocking)
	}
}
