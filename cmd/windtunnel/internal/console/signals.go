package console

import (
	"context"
	"errors"
	"io"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/windtunnel/windtunnel/internal/base/errno"
	"github.com/windtunnel/windtunnel/internal/base/exitcode"
)

// interruptWindow is how long after the first signal further signals count as the same interrupt. timeout(1) signals
// the process and then its group, as does a terminal that closes: that is not a second interrupt by the user.
const interruptWindow = 500 * time.Millisecond

// interrupts returns contexts that are canceled by the first interrupt and by the second one: SIGINT, SIGTERM or
// SIGHUP. A process that was started by nohup keeps ignoring SIGHUP.
func interrupts() (first context.Context, interrupt func(), second context.Context) {
	first, interrupt = context.WithCancel(context.Background())
	second, force := context.WithCancel(context.Background())
	signals := make(chan os.Signal, 16)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	if !signal.Ignored(syscall.SIGHUP) {
		signal.Notify(signals, syscall.SIGHUP)
	}
	go countInterrupts(signals, interrupt, force)
	context.AfterFunc(second, func() {
		time.Sleep(maxForced)
		os.Exit(exitcode.Cancelled)
	})
	return first, interrupt, second
}

// maxForced is how long a process may still take after a second interrupt. Its output may block for ever, in a pager
// for instance.
const maxForced = 10 * time.Second

// countInterrupts calls first at the first signal, and second at the next signal that comes at least interruptWindow
// later.
func countInterrupts(signals <-chan os.Signal, first, second func()) {
	<-signals
	at := time.Now()
	first()
	for range signals {
		if time.Since(at) >= interruptWindow {
			second()
			return
		}
	}
}

// ExitOnInterrupt lets an interrupt end the process at once, until stop is called: for work that cannot be canceled,
// such as reading standard input, and that leaves nothing to shut down.
func (c *Console) ExitOnInterrupt() (stop func() bool) {
	return context.AfterFunc(c.Ctx, func() { os.Exit(exitcode.Cancelled) })
}

// StopOnBrokenPipe makes a closed output count as an interrupt, for commands that must shut down in order: a reader
// such as head may close it. Otherwise the system would end a process that writes to a closed pipe.
func (c *Console) StopOnBrokenPipe() {
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE) // makes such a write return an error
	c.Out, c.Err = outputUntilClosed{c.Out, c.Interrupt}, outputUntilClosed{c.Err, c.Interrupt}
}

// outputUntilClosed calls closed when the output can no longer be read.
type outputUntilClosed struct {
	io.Writer
	closed func()
}

// Write writes to the output.
func (o outputUntilClosed) Write(p []byte) (int, error) {
	n, err := o.Writer.Write(p)
	if errno.Is(err, syscall.EPIPE) || errors.Is(err, syscall.EIO) { // a pipe, a terminal
		o.closed()
	}
	return n, err
}
