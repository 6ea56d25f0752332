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
	"github.com/windtunnel/windtunnel/internal/base/exitcode"
)

func TestACommandWaitsUntilOneOfSeveralGatesLeads(t *testing.T) {
	t.Parallel()
	standsBy := &rpc.CallError{To: "127.0.0.1:1", Cause: rpc.Errorf(rpc.StandBy, "no gate leads at the moment")}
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
	require.ErrorIs(t, flags.awaitLeader(c, nil, request, standsBy), rpc.StandBy, "no retry after an interrupt")
}

func TestOnlyARequestWithoutEffectIsReportedAsRefused(t *testing.T) {
	err := &rpc.CallError{Definite: true, Cause: rpc.Errorf(rpc.Busy, "no room")}
	require.EqualError(t, remote.GateFailure("g:1", err), "the gate at g:1 refused: no room")
	err.Definite = false
	require.EqualError(t, remote.GateFailure("g:1", err), "the gate at g:1 reports: no room")
}

func TestAdviceIsGivenIfAnyAttemptMayHaveAnEffect(t *testing.T) {
	var unknown possibleEffect // records whether any failed attempt may have taken effect
	busy := &rpc.CallError{To: "g:1", Method: "m", Definite: true, Cause: rpc.Busy}
	require.Same(t, busy, unknown.withAdvice(unknown.note(busy), "Look"))
	_ = unknown.note(&rpc.CallError{Cause: rpc.StandBy})
	require.EqualError(t, unknown.withAdvice(unknown.note(busy), "Look"), "call m of g:1: busy. Look")
	var said strings.Builder
	interrupted := unknown.withAdvice(exitcode.With(exitcode.Cancelled, context.Canceled), "Look")
	require.Equal(t, exitcode.Cancelled, (&console.Console{Err: &said}).ExitCode(interrupted))
	require.Contains(t, said.String(), "context canceled. Look")
	conflict := rpc.Errorf(rpc.Conflict, "not paused")
	require.Same(t, conflict, unknown.withAdvice(unknown.note(conflict), "Look"))
	require.NoError(t, unknown.withAdvice(nil, "Look"))
}

func TestAcceptedAtUsesTheElapsedTimeOrTheAgeInTheJobList(t *testing.T) {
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
