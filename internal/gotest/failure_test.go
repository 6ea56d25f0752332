package gotest

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/overlay"
)

func sample() Test {
	return Test{Name: "TestX", Package: Package{
		Path: "example.com/m/queue", Folder: "/m/queue", Module: "/m", library: "/go/src",
	}}
}

// stored returns the failure of a file with a key.
func stored(key string) *explore.Failure {
	return CauseOf(explore.File{Failure: explore.FileFailure{Key: key}})
}

// These are outputs of go1.26, shortened.
var failingOutputs = map[string]struct {
	output string
	ended  overlay.Result // without the output
	want   explore.Failure
}{
	"assertion of a subtest": {
		output: "--- FAIL: TestX (0.00s)\n    x_test.go:9: a log line\n    --- FAIL: TestX/sub (0.00s)\n" +
			"        x_test.go:14: got 2, want 1\n            and more\nFAIL\n",
		want: explore.Failure{Key: "queue/x_test.go:14", Message: "got 2, want 1\nand more"},
	},
	"log line after the subtests": {
		output: "--- FAIL: TestX (0.00s)\n    --- FAIL: TestX/sub (0.00s)\n        x_test.go:14: got 2, want 1\n" +
			"    x_test.go:20: a log line\nFAIL\n",
		want: explore.Failure{Key: "queue/x_test.go:14", Message: "got 2, want 1"},
	},
	"panic": {
		output: "--- FAIL: TestX (0.00s)\npanic: send on closed channel [recovered, repanicked]\n\n" +
			"goroutine 7 [running]:\ntesting.tRunner.func1.2({0x5, 0x6})\n" +
			"\t/go/src/testing/testing.go:1872 +0x23\n" +
			"panic({0x5?, 0x6?})\n\t/go/src/runtime/panic.go:783 +0x13\n" +
			"example.com/m/queue.(*Queue).Push(0x1)\n\t/m/queue/queue.go:31 +0x2a\n" +
			"example.com/m/queue.TestX(0x1)\n\t/m/queue/x_test.go:8 +0x2a\n\n" +
			"goroutine 1 [chan receive]:\nmain.main()\n",
		want: explore.Failure{
			Key: "panic at queue/queue.go:31", Function: "queue.(*Queue).Push",
			Message: "panic: send on closed channel [recovered, repanicked]",
		},
	},
	"data race": {
		output: "==================\nWARNING: DATA RACE\nRead at 0x00c0000 by goroutine 8:\n" +
			"  sync/atomic.LoadInt32()\n      /go/src/sync/atomic/doc.go:1 +0x1\n" +
			"  example.com/m/queue.(*Queue).Len()\n      /m/queue/queue.go:12 +0x2a\n",
		want: explore.Failure{Key: "data race at queue/queue.go:12", Function: "queue.(*Queue).Len"},
	},
	"deadlock": {
		output: "panic: deadlock: all goroutines in bubble are blocked\n\ngoroutine 1 [chan receive]:\n" +
			"testing.tRunner(0x1)\n\t/go/src/testing/testing.go:1 +0x1\nmain.main()\n\t_testmain.go:74 +0x9b\n\n" +
			"goroutine 9 [chan send (durable), synctest bubble 1]:\nexample.com/m/queue.work(0x1)\n" +
			"\t/m/queue/queue.go:7 +0x1\n\n" +
			"goroutine 8 [sync.Mutex.Lock]:\n" +
			"sync.(*Mutex).Lock(0x1)\n\t/go/src/sync/mutex.go:46 +0x1\nexample.com/m/queue.(*Queue).Close(0x1)\n" +
			"\t/m/queue/queue.go:50 +0x1\ntesting.tRunner(0x1, 0x2)\n\t/go/src/testing/testing.go:1 +0x1\n",
		want: explore.Failure{
			Key: "deadlock at queue/queue.go:50", Function: "queue.(*Queue).Close",
			Message: "no goroutine can continue:\nqueue.work is at queue/queue.go:7 (chan send)\n" +
				"queue.(*Queue).Close is at queue/queue.go:50 (sync.Mutex.Lock)",
		},
	},
	"no end": {
		output: "working\n", ended: overlay.Result{TimedOut: true},
		want: explore.Failure{Key: "the test does not end", Message: "working", Blocked: true},
	},
	"no end, with timers": {
		ended: overlay.Result{Exhausted: true},
		output: "windtunnel: the test has not ended after 1000000 steps\n\ngoroutine 8 [chan receive (durable)]:\n" +
			"example.com/m/queue.TestX(0x1)\n\t/m/queue/x_test.go:7 +0x1\ntesting.tRunner(0x1, 0x2)\n" +
			"\t/go/src/testing/testing.go:1 +0x1\n",
		want: explore.Failure{
			Key: "no end at queue/x_test.go:7", Function: "queue.TestX",
			Message: "the test does not end; its goroutines:\nqueue.TestX is at queue/x_test.go:7 (chan receive)",
		},
	},
	"busy loop": {
		ended: overlay.Result{Spinning: true},
		output: "windtunnel: goroutine 7 has run for 20 s without a synchronisation operation that the scheduler " +
			"can see; its stack follows\nSIGQUIT: quit\nPC=0x1 m=0 sigcode=0\n\n" +
			"goroutine 7 gp=0x1 m=0 mp=0x2 [running]:\n" +
			"sync/atomic.LoadInt32(...)\n\t/go/src/sync/atomic/doc.go:1\nexample.com/m/queue.spin(0x1)\n" +
			"\t/m/queue/queue.go:12 +0x1\n\nr11    0x286\nr12    0x0\n",
		want: explore.Failure{
			Key: "the test does not end", Function: "queue.spin", Blocked: true,
			Message: "a goroutine never waits for another one; it runs at queue/queue.go:12",
		},
	},
	"spec of Ginkgo": {
		output: "\x1b[38;5;9m• [FAILED] [0.000 seconds]\x1b[0m\nthe counter [It] loses no update\n" +
			"/m/queue/x_test.go:18\n\n  \x1b[38;5;9m[FAILED] Expected\n      <int32>: 1\n  to be equivalent to\n" +
			"      <int>: 2\x1b[0m\n  In [It] at: /m/queue/x_test.go:25 @ 03/11/26 10:17:36\n" +
			strings.Repeat("-", 30) + "\n\nSummarizing 1 Failure:\n  [FAIL] the counter [It] loses no update\n" +
			"  /m/queue/x_test.go:25\n\n--- FAIL: TestX (0.00s)\nFAIL\n",
		want: explore.Failure{
			Key:     "queue/x_test.go:25",
			Message: "the counter [It] loses no update\nExpected\n    <int32>: 1\nto be equivalent to\n    <int>: 2",
		},
	},
	"exit without a word": {want: explore.Failure{Key: "the test fails"}},
}

func TestFailuresAreNamedAfterTheirPlace(t *testing.T) {
	for name, c := range failingOutputs {
		t.Run(name, func(t *testing.T) {
			c.ended.Output = []byte(c.output)
			failure, _ := sample().failure(c.ended)
			got := *failure
			c.want.Kind = stored(c.want.Key).Kind // a file has the same symptom as its run
			if name == "busy loop" {
				require.True(t, strings.HasPrefix(got.Stack, "goroutine 7 gp=0x1"), got.Stack)
				require.True(t, strings.HasSuffix(got.Stack, "queue.go:12 +0x1"), got.Stack)
			}
			got.Stack = ""
			if c.want.Message == "" {
				got.Message = ""
			}
			require.Equal(t, c.want, got)
		})
	}
}

func TestPlacesOfGoroutinesThatAreLeftAreNamedOnce(t *testing.T) {
	const cleaner = "goroutine 9 [select]:\nexample.com/m/queue.clean(0x1)\n\t/m/queue/queue.go:7 +0x1\n"
	output := "PASS\nwindtunnel: goroutines that the test has left behind:\n\n" + cleaner + "\n" + cleaner +
		"\ngoroutine 12 [select]:\nnet/http.(*persistConn).readLoop(0x1)\n\t/go/src/net/http/transport.go:7 +0x1\n"
	require.Equal(t, []string{"queue.clean at queue/queue.go:7"}, sample().left(overlay.Result{Output: []byte(output)}))
}

func TestFaultsOfTheProgramComeFirst(t *testing.T) {
	late := explore.Choices{"stall g1 7": int(overlay.MinStall), "seed program 0": 2}
	for _, c := range []struct {
		key     string
		choices explore.Choices
		want    Kind
	}{
		{"panic at queue/queue.go:12", late, Crash},
		{"fatal error at queue/queue.go:12", nil, Crash},
		{"data race at queue/queue.go:12", nil, Race},
		{"deadlock at queue/x_test.go:50", nil, Deadlock},
		{"goroutines are left in TestPool", late, Leak},
		{"queue/x_test.go:14", explore.Choices{"stall g1 7": int(overlay.Yield), "seed program 0": 2}, WrongResult},
		{"panic at queue/x_test.go:14", nil, TestCrash},
		{"panic at queue/x_test.go:14", late, Timing},
		{"data race at queue/x_test.go:14", late, TestRace},
		{"queue/x_test.go:14", late, Timing},
		{"leaky/x_test.go:14", nil, WrongResult},
		{"panics/x_test.go:14", nil, WrongResult},
	} {
		require.Equal(t, c.want, KindOf(stored(c.key), c.choices), c.key)
	}
	require.Equal(t, NoEnd, KindOf(&explore.Failure{Key: "the test does not end", Blocked: true}, nil))
	require.True(t, Crash < Race && Race < Deadlock && Deadlock < NoEnd && NoEnd < TestRace && TestRace < TestCrash &&
		TestCrash < WrongResult && WrongResult < Timing)
}

func TestRecordedChoicesAreDelays(t *testing.T) {
	delay, ok := delayOf("stall g123 17", 2)
	require.True(t, ok)
	require.Equal(t, overlay.Delay{Goroutine: 123, Point: 17, Kind: overlay.MinStall}, delay)
	delay, ok = delayOf("pick g123 0", overlay.MaxRank)
	require.True(t, ok)
	require.Equal(t, overlay.Delay{Goroutine: 123, Kind: overlay.MaxRank}, delay)
	for _, key := range []string{"seed program 0", "stall a/b 17", "stall g1", "stall g99999999999 1", "stall g1 0"} {
		_, ok := delayOf(key, 1)
		require.False(t, ok, key)
	}
	_, ok = delayOf("stall g123 17", int(overlay.MaxLongStall)+1)
	require.False(t, ok)
}
