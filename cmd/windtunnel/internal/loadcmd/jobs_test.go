package loadcmd

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/console"
	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/remote"
	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/rpc"
)

func TestACommandWaitsUntilOneOfSeveralGatesLeads(t *testing.T) {
	t.Parallel()
	standsBy := rpc.Errorf(rpc.StandBy, "no gate leads at the moment")
	answers := []error{standsBy, rpc.Errorf(rpc.NotFound, "job j")}
	request := func(context.Context, *client.Client) error {
		err := answers[0]
		answers = answers[1:]
		return err
	}
	var said strings.Builder
	ctx, interrupt := context.WithCancel(t.Context())
	c, flags := NewIO(&console.Console{Ctx: ctx, Err: &said}), gateFlags{Gate: "127.0.0.1:1,127.0.0.1:2"}
	require.ErrorIs(t, flags.awaitLeader(c, nil, request, standsBy), rpc.NotFound)
	require.Equal(t, "no gate of 127.0.0.1:1,127.0.0.1:2 leads at the moment, trying for 20s\n", said.String())
	require.ErrorContains(t, remote.GateFailure("127.0.0.1:1,127.0.0.1:2", standsBy),
		"none of the gates at 127.0.0.1:1,")
	require.ErrorContains(t, remote.GateFailure("127.0.0.1:1", standsBy), "give --gate the addresses of all gates")
	interrupt()
	require.ErrorIs(t, flags.awaitLeader(c, nil, request, standsBy), rpc.StandBy, "it is not asked any more")
}

func TestAFollowedJobIsDatedByItsAcceptance(t *testing.T) {
	list := func(context.Context, uint32) (protocol.JobList, error) {
		return protocol.JobList{Jobs: []protocol.ListedJob{{Job: "listed", Age: time.Minute}}}, nil
	}
	at := func(job string, state protocol.JobState) time.Time {
		status := protocol.JobStatus{Job: job, State: state, Elapsed: time.Second}
		return acceptedAt(t.Context(), time.Unix(100, 0), status, list)
	}
	require.Equal(t, time.Unix(99, 0), at("other", protocol.JobRunning))
	require.Equal(t, time.Unix(40, 0), at("listed", protocol.JobCompleted))
	require.Zero(t, at("other", protocol.JobCompleted))
}
