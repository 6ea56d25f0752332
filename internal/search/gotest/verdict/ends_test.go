package verdict

import (
	"fmt"

	"github.com/windtunnel/windtunnel/internal/abi/records"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
)

// These are stack dumps of go1.26, shortened. Package run checks the same verdicts on real processes.
const (
	panicDump = "panic: send on closed channel [recovered, repanicked]\n\n" +
		"goroutine 7 [running]:\nexample.com/m/queue.rescue({0x5, 0x6})\n\t/m/queue/queue.go:90 +0x23\n" +
		"panic({0x5?, 0x6?})\n\t/go/src/runtime/panic.go:783 +0x13\n" +
		"example.com/m/queue.(*Queue).Push(0x1)\n\t/m/queue/queue.go:31 +0x2a\n" +
		"example.com/m/queue.TestX(0x1)\n\t/m/queue/x_test.go:8 +0x2a\n\n" +
		"goroutine 1 [chan receive]:\nmain.main()\n"
	// ownPanicDump has a panic in the test's own code; panicDump has a panic in the program under test.
	ownPanicDump = "panic: nil map\n\ngoroutine 7 [running]:\nexample.com/m/queue.TestX(0x1)\n\t/m/queue/x_test.go:8\n"
	deadlockDump = "panic: deadlock: all goroutines in bubble are blocked\n\ngoroutine 1 [chan receive]:\n" +
		"testing.tRunner(0x1)\n\t/go/src/testing/testing.go:1 +0x1\nmain.main()\n\t_testmain.go:74 +0x9b\n\n" +
		"goroutine 9 [chan send (durable), synctest bubble 1]:\nexample.com/m/queue.work(0x1)\n" +
		"\t/m/queue/queue.go:7 +0x1\n\n" +
		"goroutine 8 [sync.Mutex.Lock]:\n" +
		"sync.(*Mutex).Lock(0x1)\n\t/go/src/sync/mutex.go:46 +0x1\nexample.com/m/queue.(*Queue).Close(0x1)\n" +
		"\t/m/queue/queue.go:50 +0x1\ntesting.tRunner(0x1, 0x2)\n\t/go/src/testing/testing.go:1 +0x1\n"
	spinDump = "SIGQUIT: quit\nPC=0x1 m=0 sigcode=0\n\ngoroutine 7 gp=0x1 m=0 mp=0x2 [running]:\n" +
		"example.com/m/queue.spin(0x1)\n\t/m/queue/queue.go:12 +0x1 fp=0x1\n\nr11    0x286\n"
	// cleaner is the stack of one leaked goroutine, and leftStacks has all goroutines that are left after a test.
	cleaner    = "\ngoroutine 9 [select]:\nexample.com/m/queue.clean(0x1)\n\t/m/queue/queue.go:7 +0x1\n"
	leftStacks = cleaner + cleaner +
		"\ngoroutine 12 [select]:\nnet/http.(*persistConn).readLoop(0x1)\n\t/go/src/net/http/transport.go:7 +0x1\n"
)

func inProgram(function string, line int) records.Frame {
	return records.Frame{Function: "example.com/m/queue." + function, File: "/m/queue/queue.go", Line: line}
}

func inTest(line int) records.Frame {
	return records.Frame{Function: "example.com/m/queue.TestX", File: "/m/queue/x_test.go", Line: line}
}

func inTesting(function string) records.Frame {
	return records.Frame{Function: "testing." + function, File: "/go/src/testing/testing.go", Line: 1}
}

func inLibrary(function string) records.Frame {
	return records.Frame{Function: function, File: "/modules/library.go", Line: 1}
}

// fail returns the record of a call of t.Fail with the given callers. logged is what the test has logged before it.
func fail(logged string, callers ...records.Frame) records.Entry {
	// seededFails is the hook that windtunnel adds to package testing to record a failure.
	stack := append([]records.Frame{inTesting("seededFails"), inTesting("(*common).Fail")}, callers...)
	return records.Entry{Kind: records.Failed, Text: logged, Stack: append(stack, inTesting("tRunner"))}
}

// errorAt returns the record of a call of t.Errorf at a line of the test.
func errorAt(line int, message string, callers ...records.Frame) records.Entry {
	return fail(fmt.Sprintf("x_test.go:%d: %s\n", line, message),
		append([]records.Frame{inTesting("(*common).Errorf"), inTest(line)}, callers...)...)
}

// failing returns a run with the given records, whose process has exited with a nonzero code.
func failing(entries ...records.Entry) overlay.Result {
	return overlay.Result{Ran: true, Records: records.Log{Entries: entries}}
}

// end is a way in which a run ends, with the key and a part of the message of its failure. The key is empty if the run
// passes.
type end struct {
	run          overlay.Result
	key, message string
}

// with returns a copy of r after a change.
func with(r overlay.Result, change func(*overlay.Result)) overlay.Result {
	change(&r)
	return r
}

// dump returns a change that gives a run a stack dump.
func dump(text string) func(*overlay.Result) {
	return func(r *overlay.Result) { r.Records.Dump, r.Records.Deadlocked = text, text == deadlockDump }
}

func exitsWithZero(r *overlay.Result) { r.Passed = true }

// races adds the report of a data race to a run.
func races(r *overlay.Result) { r.Records.Race = []records.Frame{inTesting("x"), inProgram("Len", 12)} }

// exit returns the record of a call of os.Exit from the frame by.
func exit(by records.Frame) records.Entry {
	return records.Entry{Kind: records.Exit, Stack: []records.Frame{inTesting("x"), by}}
}

// recovered returns the record of a panic that was recovered.
func recovered(stack ...records.Frame) records.Entry {
	return records.Entry{Kind: records.Recovered, Stack: stack}
}

// ends returns the test cases by name: each way in which a run can end.
func ends() map[string]end {
	ended, left := records.Entry{Kind: records.Ended}, records.Entry{Kind: records.Left, Text: leftStacks}
	passed, wrong := with(failing(ended), exitsWithZero), errorAt(14, "got 2\n    want 1")
	suite := fail("", inLibrary(ginkgo+"/v2.RunSpecs"), inTest(5))
	const check, crash = "queue/x_test.go:14", "panic at queue/queue.go:31"
	return map[string]end{
		"pass":  {run: passed},
		"error": {failing(wrong), check, "got 2\nwant 1"},
		"ignored result": {
			with(failing(wrong, records.Entry{Kind: records.EndedFailed}, ended), exitsWithZero), check, "",
		},
		"early exit": {with(failing(), exitsWithZero), unknownKey, "exits with code 0"},
		"Fail":       {failing(fail("x_test.go:3: before\n", inLibrary("is.Equal"), inTest(14))), check, "before"},
		"helper":     {failing(errorAt(14, "", inTest(30))), check + " called from queue/x_test.go:30", ""},
		"callback":   {failing(errorAt(14, "", inProgram("Each", 3), inTest(30))), check, ""},
		"panic":      {with(failing(fail("", inTesting("tRunner.func1.2"))), dump(panicDump)), crash, "closed"},
		"fatal error": {
			with(failing(), dump("fatal error"+ownPanicDump[5:])), "fatal error at queue/x_test.go:8", "",
		},
		"deadlock": {
			with(failing(), dump(deadlockDump)), "deadlock at queue/queue.go:50", "queue.go:7 (chan send)",
		},
		"os.Exit": {failing(exit(inProgram("Open", 9))), "exit at queue/queue.go:9", "os.Exit"},
		"data race": {
			with(failing(fail("", inTesting("(*common).checkRaces"))), races), "data race at queue/queue.go:12", "",
		},
		"error, then a data race":            {with(failing(wrong), races), "data race at queue/queue.go:12", "got 2"},
		"error, then a crash of the program": {with(failing(wrong), dump(panicDump)), crash, "got 2"},
		"error, then a crash of the test":    {with(failing(wrong), dump(ownPanicDump)), check, "then: panic at"},
		"error, then a deadlock":             {with(failing(wrong), dump(deadlockDump)), check, "then: deadlock at"},
		"invariant": {
			failing(records.Entry{Kind: records.Broken, Name: "one", Text: "two"}, wrong), "one", "two",
		},
		"assertion": {with(passed, func(r *overlay.Result) {
			r.Assertions = []overlay.Assertion{{Kind: "Always", Name: "sorted"}}
		}), "sorted", "Always is false"},
		"timeout": {with(failing(), func(r *overlay.Result) { r.TimedOut = true }), noEnd, ""},
		"busy loop": {
			with(with(failing(), dump(spinDump)), func(r *overlay.Result) { r.Spinning = true }), noEnd, "queue.go:12",
		},
		"out of steps": {
			with(with(failing(), dump(deadlockDump)), func(r *overlay.Result) { r.Exhausted = true }),
			"no end at queue/queue.go:50", "",
		},
		"leak": {
			with(failing(ended, left), func(r *overlay.Result) { r.Passed, r.Left = true, 3 }),
			"leak at queue/queue.go:7", "2 times: queue.clean",
		},
		"goleak in TestMain": {
			failing(ended, left, exit(inLibrary(goleak+"VerifyTestMain"))), "leak at queue/queue.go:7", "",
		},
		"goleak in a test": {failing(fail("", inLibrary(goleak+"VerifyNone")), left), "leak at queue/queue.go:7", ""},
		"Ginkgo": {failing(
			recovered(inProgram("Parse", 3)), recovered(inLibrary(ginkgo+"/v2.Fail"), inTest(14)),
			recovered(inLibrary(ginkgo+"/v2.Fail"), inTest(15)), suite,
		), check, ""},
		"a spec of Ginkgo panics": {
			failing(recovered(inTest(14)), recovered(inLibrary(ginkgo+"/v2.Skip"), inTest(15)), suite), check, "",
		},
	}
}
