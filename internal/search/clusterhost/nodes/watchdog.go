package nodes

import (
	"context"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/windtunnel/windtunnel/internal/process/group"
)

const (
	patience = 20 // real seconds that a node may take for one window of virtual time before it is killed
	// busyTime is the CPU time that a program must use within patience to count as computing. The Go runtime itself
	// uses a little while all goroutines wait.
	busyTime = patience * time.Second / 20
)

// watchdog ends a node that waits for something in real time. The host lets a node run for one window, an interval of
// virtual time, and waits until the node has finished it.
type watchdog struct {
	awaited atomic.Pointer[process] // the process for which the host waits, or nil
	waits   atomic.Uint64           // the number of waits that have begun
	meter   group.Meter             // measures the time in which an awaited node sleeps in the kernel
}

func (w *watchdog) beginWait(p *process) {
	w.waits.Add(1)
	w.awaited.Store(p)
}

func (w *watchdog) end() { w.awaited.Store(nil) }

// measure runs the meter until ctx ends. It samples a node only if the host was already waiting for the same window at
// the previous sample.
func (w *watchdog) measure(ctx context.Context) {
	var waits uint64
	w.meter.Await(ctx, func() group.Usage {
		p, before := w.awaited.Load(), waits
		waits = w.waits.Load()
		if p == nil || waits != before {
			return group.Usage{}
		}
		return p.usage()
	}, noMeterLimit)
}

// watch looks once a second whether the host still waits for the same window, until ctx ends.
func (w *watchdog) watch(ctx context.Context) {
	ticker := time.NewTicker(time.Second)
	defer ticker.Stop()
	var waits uint64
	seconds, used := 0, time.Duration(0)
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		p := w.awaited.Load()
		if now := w.waits.Load(); p == nil || now != waits {
			waits, seconds = now, 0
			continue
		}
		seconds++
		switch seconds {
		case 1:
			used = p.usage().CPU
		case patience:
			if now := p.usage(); now.CPU-used < busyTime && !now.IsBusy {
				p.dump()
			}
			seconds = 0
		}
	}
}

// dump ends the process after it has printed the stacks of its goroutines.
func (p *process) dump() {
	if started := p.osProcess.Load(); started != nil {
		_ = started.Signal(syscall.SIGQUIT)
	}
}

// usage returns the state of the process with its children, or the zero value if that is not known.
func (p *process) usage() group.Usage {
	if started := p.osProcess.Load(); started != nil {
		return group.UsageOf(started.Pid)
	} else if leader := p.guestLeader.Load(); leader != 0 {
		return group.UsageOf(int(leader))
	}
	return group.Usage{}
}
