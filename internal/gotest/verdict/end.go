package verdict

import (
	"cmp"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/abi/program"
	"github.com/windtunnel/windtunnel/internal/abi/records"
	"github.com/windtunnel/windtunnel/internal/gotest"
	"github.com/windtunnel/windtunnel/sim/explore"
)

const (
	noEnd       = "the test does not end" // A run that was ended from outside has this key.
	unknownKey  = "the test fails"        // A failure without a line has this key.
	raceWarning = "WARNING: DATA RACE"
	raceEnd     = "\n=================="
)

// end returns the data race that the process has had, or why it has not come to an exit of its own, or nil.
func (j judge) end() *explore.Failure {
	switch {
	case j.run.Spinning:
		f := &explore.Failure{Key: noEnd, Message: "a goroutine never waits for another one", Blocked: true}
		if running := j.goroutines(j.log.Dump); len(running) > 0 {
			f.Function, f.Stack = running[0].function, gotest.Clip(running[0].stack, 30)
			f.Message += "; it runs at " + running[0].position
		}
		return f
	case j.run.Exhausted:
		return j.stacks(OutOfSteps, "the test does not end; its goroutines:", j.log.Dump)
	case j.run.TimedOut && j.run.Stuck != "": // The output of a cluster's test ends with its registers.
		message := j.stacks(OutOfSteps, j.run.Stuck, j.log.Dump).Message
		return &explore.Failure{Key: noEnd, Message: message, Blocked: true}
	case j.run.TimedOut:
		message := cmp.Or(gotest.LastLines(j.printed(), 10), "it prints nothing")
		return &explore.Failure{Key: noEnd, Message: message, Blocked: true}
	case len(j.log.Race) > 0:
		return j.race()
	case j.log.Deadlocked:
		return j.stacks(Deadlock, strings.TrimSpace(j.run.Stuck+"\nno goroutine can continue:"), j.log.Dump)
	case j.log.Quit(): // the host of its cluster has stopped it
		return j.stacks(WaitsOutside, "the test waits for something outside of the cluster:", j.log.Dump)
	case j.log.Dump != "":
		return j.crash(j.log.Dump)
	}
	return nil
}

// race describes the first data race.
func (j judge) race() *explore.Failure {
	report, frames := j.raceReport()
	if j.released {
		frames = j.log.Race
	}
	f := j.locate(DataRace, frames)
	f.Message = "data race" + clipStacks(program.WithoutInternals(report))
	return f
}

// clipStacks returns the first report of the race detector in a text, with the innermost calls of each stack. It has
// the two accesses, and then the starts of their goroutines.
func clipStacks(text string) string {
	const accessLines, otherLines, maxStacks = 32, 12, 6
	report, _, _ := strings.Cut(text, raceEnd)
	stacks := strings.Split(report, "\n\n")
	stacks = stacks[:min(len(stacks), maxStacks)]
	for i, stack := range stacks {
		lines := otherLines
		if i < 2 {
			lines = accessLines
		}
		header := len(stack) - len(strings.TrimLeft(stack, "\n")) + 1
		stacks[i] = gotest.Clip(stack, header+lines)
	}
	return strings.Join(stacks, "\n\n")
}

// raceReport returns the output from the first report of the race detector on, and the frames of that report, beginning
// with the access.
//
// The records prove that there was a race, but they have each stack from the outside in, and not where it ends. So the
// order is taken from the printed report that has the recorded frame. Only if the test has redirected its standard
// error do the recorded frames stand in for it.
func (j judge) raceReport() (report string, frames []records.Frame) {
	recorded, inProgram := j.programFrame(j.log.Race)
	isRecorded := func(f records.Frame) bool { return f.File == recorded.File && f.Line == recorded.Line }
	reports := strings.Split(j.printed(), raceWarning)[1:]
	for i, text := range reports {
		text, _, _ = strings.Cut(text, raceEnd)
		frames = framesOf(text, raceFrame)
		if inProgram && slices.ContainsFunc(frames, isRecorded) {
			return strings.Join(reports[i:], raceWarning), frames
		}
	}
	return strings.Join(reports, raceWarning), j.log.Race
}

// crash describes a panic, a fatal error or a fatal signal by what the runtime has said about it.
func (j judge) crash(dump string) *explore.Failure {
	cause, stacks, _ := strings.Cut(program.WithoutInternals(dump), "\ngoroutine ")
	stack, _, _ := strings.Cut(stacks, "\n\n")
	if at := strings.LastIndex(stack, "\npanic("); at >= 0 { // above it is what has recovered the panic
		header, _, _ := strings.Cut(stack, "\n")
		stack = header + stack[at:]
	}
	symptom := FatalError
	if strings.HasPrefix(cause, "panic: ") {
		symptom = Panics
	}
	f := j.locate(symptom, framesOf(stack, stackFrame))
	f.Message, _, _ = strings.Cut(cause, "\n")
	f.Stack = gotest.Clip("goroutine "+stack, 30)
	return f
}

// exit describes a process that has ended without a failed check and without a crash, but has not passed.
func (j judge) exit() *explore.Failure {
	printed := gotest.LastLines(j.printed(), 10)
	exit, ok := j.log.First(records.Exit)
	switch {
	case j.exitsByGoleak():
		f := j.leftGoroutines()
		_, report, _ := strings.Cut(j.printed(), "found unexpected goroutines")
		f.Message = "goroutines are left" + gotest.Clip(report, 20)
		return f
	case ok:
		f := j.locate(Exits, exit.Stack)
		f.Message = strings.TrimSpace("the process calls os.Exit\n" + printed)
		return f
	case j.run.Passed:
		printed = strings.TrimSpace("the process exits with code 0 before the test has ended\n" + printed)
	}
	return &explore.Failure{Key: unknownKey, Message: printed}
}

// exitsByGoleak reports whether go.uber.org/goleak has ended the process after the test had passed.
func (j judge) exitsByGoleak() bool {
	exit, _ := j.log.First(records.Exit)
	return calls(exit.Stack, goleak) && j.log.Has(records.Ended) && !j.log.Crashed()
}

// locate returns a failure that is named after the innermost frame of the program.
func (j judge) locate(s Symptom, stack []records.Frame) *explore.Failure {
	f, position := &explore.Failure{}, ""
	if frame, ok := j.programFrame(stack); ok {
		f.Function, position = gotest.ShortFunction(frame.Function), j.position(frame)
	}
	s.name(f, position)
	return f
}

// programFrame returns the innermost frame that is neither of the standard library nor of package sim/ops.
func (j judge) programFrame(stack []records.Frame) (_ records.Frame, ok bool) {
	for _, frame := range stack {
		if !j.pkg.Standard(frame.File) && !program.Internal(frame.Function, frame.File) {
			return frame, true
		}
	}
	return records.Frame{}, false
}
