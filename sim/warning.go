package sim

import (
	"fmt"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
)

// warn records a warning about something that the program did and that no schedule controls. It is called only in a run
// that keeps its trace. A warning may explain a failure, and is printed with it, but is not a failure itself.
func (w *World) warn(text string) {
	if !slices.Contains(w.warnings, text) {
		w.warnings = append(w.warnings, text)
	}
}

// rejectOutsideRun panics if the body of a check runs a World that was not made by check.Run.World. A World with
// Config.KeepTasks, whose tasks stay for inspection after its run, is exempt.
func (w *World) rejectOutsideRun() {
	if !w.hasNoChooser || w.config.KeepTasks {
		return
	}
	pcs := make([]uintptr, 64)
	frames := runtime.CallersFrames(pcs[:runtime.Callers(2, pcs)])
	for frame, more := frames.Next(); more; frame, more = frames.Next() {
		if frame.Function == checkBodyFunction {
			panic("sim: this World was made by sim.NewWorld inside a check: it has one schedule for all seeds, and " +
				"nobody hears of its failures; make it with the check's Run: r.World(sim.Config{})")
		}
	}
}

// checkBodyFunction is the function that calls the body of a check.
const checkBodyFunction = "github.com/windtunnel/windtunnel/sim/check.(*Run).guard"

// nativeContexts says what is wrong with functions of package context in a task.
var nativeContexts = map[string]string{
	"context.AfterFunc": "calls its function on a goroutine, outside of the simulation; instead start a task that " +
		"waits: env.Go(name, func() { env.Sleep(ctx, core.Forever); f() })",
	"context.WithTimeout":       realTimeout,
	"context.WithTimeoutCause":  realTimeout,
	"context.WithDeadline":      realTimeout,
	"context.WithDeadlineCause": realTimeout,
}

const realTimeout = "counts real time, which hardly passes in a simulated run; use env.WithTimeout"

// warnOfNativeContext warns if a task derives a context with package context, which would cancel that child outside of
// the schedule. It is called when package context looks up its own type in a context of the Env, as it does for every
// new child.
func (w *World) warnOfNativeContext() {
	if !w.Keeping() { // whether the run keeps its trace
		return
	}
	pcs := make([]uintptr, 16)
	frames := runtime.CallersFrames(pcs[:runtime.Callers(3, pcs)])
	function := ""
	for frame, more := frames.Next(); more; frame, more = frames.Next() {
		if strings.HasPrefix(frame.Function, "context.") {
			function = frame.Function // WithTimeout calls WithDeadline: the outermost is what the program calls
			continue
		}
		if wrong := nativeContexts[function]; wrong != "" {
			w.warn(fmt.Sprintf("%s at %s:%d %s", function, filepath.Base(frame.File), frame.Line, wrong))
		}
		if function != "" {
			return
		}
	}
}
