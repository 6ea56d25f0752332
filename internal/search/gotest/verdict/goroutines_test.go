package verdict

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/abi/records"
	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/internal/search/gotest"
)

// A simulated socket waits on a sync.Cond, but a report shows its goroutine in "IO wait", as with a real socket.
func TestASimulatedSocketDoesNotWaitOnACond(t *testing.T) {
	for want, callers := range map[string][]string{
		"IO wait, in Read of a socket":   {"net.(*memorySocket).read", "net.(*conn).Read", "io.Copy"},
		"IO wait, in Accept of a socket": {"net.(*memorySocket).accept", "net.(*TCPListener).Accept", "a.serve"},
		"sync.Cond.Wait":                 {"a.(*Queue).Get", "a.TestA"},
	} {
		frames := []records.Frame{{Function: "sync.runtime_notifyListWait"}, {Function: "sync.(*Cond).Wait"}}
		for _, function := range callers {
			frames = append(frames, records.Frame{Function: function})
		}
		require.Equal(t, want, stateOf("sync.Cond.Wait", frames))
	}
}

// In the report of a deadlock, each waiting goroutine lists the callers that are in the user's module.
func TestWaitersHaveTheirCallersInTheModule(t *testing.T) {
	need.Unix(t)
	goroutine := func(state string, calls ...string) string {
		text := "\ngoroutine 7 [" + state + "]:\n"
		for _, call := range calls {
			function, position, _ := strings.Cut(call, " ")
			text += function + "()\n\t" + position + " +0x1\n"
		}
		return text
	}
	idle := goroutine("chan receive", "dep.Next /dep/d.go:3", "m.loop /m/a.go:30")
	dump := goroutine("select", "m.alone /m/a.go:40") + idle + idle + goroutine("sync.Mutex.Lock",
		"sync.Lock /go/src/sync/m.go:1", "m.count /m/a.go:5", "m.hook /m/a.go:9",
		"dep.Do /dep/d.go:7", "m.end /m/a.go:12")
	j := judge{pkg: gotest.Package{Module: "/m", Folder: "/m", Library: "/go/src"}}
	waiters := j.waiters(dump)
	require.Len(t, waiters, 2)
	require.Equal(t, []Call{{"m.hook", "a.go:9"}, {"m.end", "a.go:12"}}, waiters[0].Callers)
	require.Equal(t, []Call{{"m.loop", "a.go:30"}}, waiters[1].Callers)
	require.NotContains(t, j.failureFromDump(Deadlock, "", dump).Message, "hook", "the message identifies the failure")
}
