package nodes

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"time"
)

const (
	patience = 20 // seconds in which a node does not come to the end of its window, until it is ended
	// busyTicks is the processor time, in hundredths of a second, that a program needs within patience to count as one
	// that computes. The Go runtime itself uses a little while all goroutines wait.
	busyTicks = patience * 100 / 20
)

// watchdog ends a node that waits for something in real time.
type watchdog struct {
	awaited atomic.Pointer[process]
	waits   atomic.Uint64 // that have begun
}

func (w *watchdog) begin(p *process) {
	w.waits.Add(1)
	w.awaited.Store(p)
}

func (w *watchdog) end() { w.awaited.Store(nil) }

// watch looks once a second whether the host still waits for the same window, until ctx ends.
func (w *watchdog) watch(ctx context.Context) {
	ticker := time.NewTicker(time.Second)
	defer ticker.Stop()
	var waits uint64
	seconds, used := 0, 0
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
			used = p.used()
		case patience:
			if p.used()-used < busyTicks {
				p.dump()
			}
			seconds = 0
		}
	}
}

// dump ends the process after it has printed the stacks of its goroutines.
func (p *process) dump() {
	if started := p.started.Load(); started != nil {
		_ = started.Signal(syscall.SIGQUIT)
	}
}

// used returns the processor time that the process has used, in hundredths of a second. It is 0 if that is not known.
func (p *process) used() int {
	started := p.started.Load()
	if started == nil {
		return 0
	}
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", started.Pid))
	if err != nil {
		return 0
	}
	const user, system = 11, 12 // after the name, which may have spaces
	fields := strings.Fields(string(text[bytes.LastIndexByte(text, ')')+1:]))
	inUser, _ := strconv.Atoi(fields[user])
	inSystem, _ := strconv.Atoi(fields[system])
	return inUser + inSystem
}
