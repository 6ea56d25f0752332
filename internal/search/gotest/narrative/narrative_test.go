package narrative

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/search/gotest"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
)

// newNarrator returns a narrator, which describes runs, for the test TestX of an example package.
func newNarrator() narrator {
	return narrator{gotest.Package{
		Path: "example.com/m/queue", Folder: "/m/queue", Module: "/m", Library: "/go/src",
	}, "TestX"}
}

// A delay inside net.memorySent, the overlay's hook after a send, is described as after the operation. Without that
// frame, it is described as before the operation.
func TestGoroutinesAreDelayedAfterTheyHaveSent(t *testing.T) {
	sent := overlay.Taken{Delay: overlay.Delay{Goroutine: 1, Point: 3, Kind: overlay.Yield}, Stack: []overlay.Frame{
		{Function: "net.memorySent", File: "/go/src/net/memory.go", Line: 1},
		{Function: "net.(*UDPConn).WriteTo", File: "/go/src/net/udpsock.go", Line: 1},
		{Function: "example.com/m/queue.send", File: "/m/queue/queue.go", Line: 4},
	}}
	require.Equal(t, "after", newNarrator().narrate(overlay.Result{Delays: []overlay.Taken{sent}}, nil).Delays[0].When)
	sent.Stack = sent.Stack[1:]
	require.Equal(t, "before", newNarrator().narrate(overlay.Result{Delays: []overlay.Taken{sent}}, nil).Delays[0].When)
}

func TestADelayInTheUnlockOfCancelCountsAsAfterTheCancellation(t *testing.T) {
	for innermost, want := range map[string]bool{"sync.(*Mutex).Lock": false, "sync.(*Mutex).Unlock": true} {
		d := overlay.Taken{Stack: []overlay.Frame{{Function: innermost}, {Function: "context.(*cancelCtx).cancel"}}}
		require.Equal(t, want, DelayedAfter(d, "context.WithCancel.func1"), innermost)
	}
}

func TestGoroutinesAreNamedAfterTheirCode(t *testing.T) {
	// ofTest returns an event of a test's goroutine. cut says that its stack lacks the outer frames.
	ofTest := func(goroutine uint32, cut bool, functions ...string) overlay.Taken {
		taken := overlay.Taken{
			Delay: overlay.Delay{Goroutine: goroutine, Point: 1}, Function: "testing.(*T).Run.gowrap1", Cut: cut,
		}
		for _, function := range functions {
			taken.Stack = append(taken.Stack, overlay.Frame{Function: function, File: "/m/queue/x_test.go", Line: 1})
		}
		return taken
	}
	want := map[uint32]string{1: "TestX", 2: "TestX.func1", 3: "TestX#2"}
	require.Equal(t, want, newNarrator().goroutines(overlay.Result{
		Events: []overlay.Taken{
			ofTest(1, true, "example.com/m/queue.helper"),
			ofTest(2, false, "example.com/m/queue.helper", "example.com/m/queue.TestX.func1"),
			ofTest(3, true, "example.com/m/queue.helper"),
		},
	}))
}
