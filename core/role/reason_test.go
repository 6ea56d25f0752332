package role_test

import (
	"context"
	"errors"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/role"
	"github.com/windtunnel/windtunnel/core/rpc"
)

func TestTheReasonOfAFailedCallNamesNoAddress(t *testing.T) {
	const to = "manager#1f"
	unconnected := &core.UnreachableError{Address: to, Reason: "not connected"}
	for want, cause := range map[string]error{
		"no response in time":     context.DeadlineExceeded,
		"busy: 3 wait":            &rpc.RemoteError{Code: rpc.Busy, Detail: "3 wait"},
		"not connected":           &core.SendError{To: to, Cause: unconnected},
		core.ErrQueueFull.Error(): &core.SendError{To: to, Definite: true, Cause: core.ErrQueueFull},
	} {
		require.Equal(t, want, role.Reason(&rpc.CallError{To: to, Method: "workflow.dispatch", Cause: cause}))
	}
	require.Equal(t, "other", role.Reason(errors.New("other")))
}
