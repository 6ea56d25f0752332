package remote

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/rpc"
)

func TestAFailureOfOneGateNamesOnlyThatGate(t *testing.T) {
	const none = "none of the gates at a:1,b:1 responds as the leader"
	unreachable := &core.UnreachableError{Address: "b:1", Reason: "no response in time"}
	for _, c := range []struct {
		cause        error
		one, several string // the expected messages with one gate address, and with several
	}{
		{unreachable, "no gate at b:1: no response in time", none + " (no gate at b:1: no response in time)"},
		{context.DeadlineExceeded, "no response from the gate at b:1", none + " (no response from the gate at b:1)"},
		{
			rpc.Errorf(rpc.StandBy, "the gate at a:1 leads"), "the gate at b:1 stands by, and the gate at a:1 leads",
			none + " (the gate at b:1 stands by, and the gate at a:1 leads)",
		},
	} {
		err := &rpc.CallError{To: "b:1", Cause: c.cause}
		require.ErrorContains(t, GateFailure("b:1", err), c.one)
		require.ErrorContains(t, GateFailure("a:1,b:1", err), c.several)
	}
}
