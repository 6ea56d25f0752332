package verdict

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/abi/records"
)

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
