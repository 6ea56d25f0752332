package sim

import (
	"context"
	"fmt"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/simlib/goroutines"
	"github.com/windtunnel/windtunnel/internal/simlib/natives"
)

// This file fails a run that depends on Go's own goroutines and timers; see Config.AllowNative.

// checkCaller runs at the start of each call of an Env. While the World runs, only the current task and the World's own
// loop may call an Env.
//
//go:norace
func (w *World) checkCaller() {
	w.heartbeat.exitIfAborted()
	g := goroutines.Self()
	if t := w.current; (t == nil || t.goroutine != g) && w.loopGoroutine != 0 && w.loopGoroutine != g {
		w.rejectCaller()
	}
}

// rejectCaller aborts the World, whose tasks may be running meanwhile. It neither returns nor runs the caller's
// deferred calls: a task that waits for the caller would continue with a wrong result.
//
//go:norace
func (w *World) rejectCaller() {
	if w.config.AllowNative {
		return
	}
	stack := string(debug.Stack())
	calls, start := natives.ParseStack(stack)
	start = start[:min(len(start), 1)]
	origin, instead := "", "env.Go or core.Group"
	switch {
	case start.Has("iter.Pull"):
		return // An iterator runs in place of the task that pulls from it.
	case start.Has("time.goFunc"):
		origin, instead = "time.AfterFunc has started it; ", "env.Go with env.Sleep"
	case start.Has("net/http.(*timeoutHandler)"):
		origin, instead = "http.TimeoutHandler has started it; ", "env.WithTimeout in the handler"
	case len(start) > 0:
		origin = fmt.Sprintf("%s has started it at %v; ", start[0].Function, start[0])
	}
	line := culprit(slices.Concat(calls, start))
	w.giveUp(&Failure{
		Key: KeyNoTask + line, Blocked: true, Step: w.step, At: w.now, Stack: stack,
		Message: fmt.Sprintf("sim: %s calls the Env on a goroutine that is no task, so no seed decides when it runs\n"+
			"%suse %s%s", line, origin, instead, natives.Advice),
	})
	select {}
}

// giveUp aborts the World, as the watchdog does when a step takes too long. Any goroutine may call it.
//
//go:norace
func (w *World) giveUp(f *Failure) {
	if w.heartbeat.state.Swap(givenUp) != givenUp {
		w.abort <- f
	}
}

// rejectRealDeadline fails the run if ctx ends at a time of the machine's clock. Contexts of the Env have no Deadline.
func (w *World) rejectRealDeadline(ctx context.Context) {
	if _, timed := ctx.Deadline(); !timed || w.config.AllowNative || w.failure != nil {
		return
	}
	calls, _ := natives.ParseStack(string(debug.Stack()))
	instead := "env.WithTimeout in place of context.WithTimeout or WithDeadline"
	if calls.Has("net/http.(*Client).") {
		instead = "rpchttp.NewClient in place of http.Client.Timeout, and " + instead
	}
	line := culprit(calls)
	w.Fail(KeyRealDeadline+line, fmt.Sprintf("sim: %s waits under a deadline of the machine's clock, which never "+
		"comes in virtual time\nuse %s%s", line, instead, natives.Advice))
}

func culprit(stack natives.Stack) string {
	if line, ok := stack.Culprit(); ok {
		return line.String()
	}
	return "an unknown line"
}

// probeClock ties the fake clock of a probe to a World.
type probeClock struct {
	*natives.Bubble
	sentinel *time.Timer // fires if the clock moves during a step, which it does only if the task is blocked
}

// attachProbe begins to watch the fake clock if this process runs a probe, and returns a function that stops watching.
func (w *World) attachProbe() (detach func()) {
	bubble := natives.Probed
	if bubble != nil && w.config.AllowNative {
		bubble.IsAllowed = true
	}
	if bubble == nil || bubble.IsAllowed || bubble.HasWorld {
		return func() {}
	}
	sentinel := time.AfterFunc(1, w.rejectWait)
	bubble.HasWorld, w.probe = true, &probeClock{bubble, sentinel}
	return func() {
		sentinel.Stop()
		bubble.HasWorld = false
	}
}

// reportToProbe passes the failure of an aborted World to the probe, if there is one, unless a task has merely blocked.
func (w *World) reportToProbe() {
	if f := w.blocked; w.probe != nil && !strings.HasPrefix(f.Key, KeyBlocked) {
		w.probe.Caught = &natives.Catch{Key: f.Key, Message: f.Message, Stack: f.Stack}
	}
}

// advance lets the bubble's goroutines run, and fires the bubble's timers that are due within d.
func (c *probeClock) advance(d time.Duration) {
	if c.Settle != nil {
		c.Settle() // waits until the bubble's other goroutines are blocked
		c.sentinel.Reset(d + 1)
		time.Sleep(d)
		c.Settle()
	}
}

// rejectWait aborts a World whose task is blocked in a bubble. If advancing the fake clock ends the wait, the task was
// waiting for a timer.
func (w *World) rejectWait() {
	f, frame := blockedIn(w, w.config.StepLimit), w.runningFrame()
	if w.heartbeat.state.Swap(givenUp) == givenUp {
		return
	}
	const longestTimer = 10 * time.Minute // A longer wait ends the search, too, by Config.StepLimit.
	time.Sleep(longestTimer)
	if _, later := goroutines.Find(frame); later != f.Stack {
		calls, _ := natives.ParseStack(f.Stack)
		line := culprit(calls)
		f.Key = KeyRealTimer + line
		f.Message = fmt.Sprintf("sim: %s waits for a timer of the machine's clock, while virtual time stands still\n"+
			"use env.Sleep, or Signal.Wait with a duration%s", line, natives.Advice)
	}
	w.abort <- f
}
