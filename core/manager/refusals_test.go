package manager

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/sim/check"
)

// A dispatch is the gate's request to run a workflow, and a refused dispatch must allocate nothing. The gate repeats it
// every second, so if each refusal leaked a core, none would soon be left.
func TestARefusedDispatchTakesNothing(t *testing.T) {
	for _, refusal := range []struct {
		why   string
		code  rpc.Code
		cause func(in *protocol.Dispatch)
	}{
		{"too few free cores", rpc.Busy, func(in *protocol.Dispatch) { in.Workflow.Cores = 2 }},
		{"no cores", rpc.Invalid, func(in *protocol.Dispatch) { in.Workflow.Cores = 0 }},
		{"no job", rpc.Invalid, func(in *protocol.Dispatch) { in.Job = "" }},
		{"a stale token", rpc.NotOwner, func(in *protocol.Dispatch) { in.Job, in.Token = "j", 4 }},
		{"another manager was meant", rpc.Busy, func(in *protocol.Dispatch) { in.Manager = 9 }},
		{"a plan that was split too often", rpc.Invalid, func(in *protocol.Dispatch) {
			in.Workflow.Plan.Shares = make([]load.Share, load.MaxShares)
		}},
	} {
		t.Run(refusal.why, func(t *testing.T) {
			// runScript runs the script against a manager, under several seeds. The stage acts as its gate and its
			// worker.
			runScript(t, stage{}, func(r *check.Run, s *stage) {
				s.start("j", 1) // of two cores
				before := s.underTest.describeAllocations()
				for range 3 {
					in := dispatchOf("k", 1, 5) // job "k", one core, fencing token 5
					refusal.cause(in)
					_, err := call[protocol.Split](s, protocol.MethodDispatch, in)
					require.ErrorIs(r, err, refusal.code)
				}
				require.Equal(r, before, s.underTest.describeAllocations())
				_, err := s.dispatch("k", 1, 5)
				require.NoError(r, err, "the other core is free")
			})
		})
	}
}

// The manager allocates cores for the successor of a lost attempt before it asks the gate to approve the successor. If
// the gate refuses, the manager must free these cores.
func TestASuccessorThatTheGateRefusesHasNoCores(t *testing.T) {
	// The gate says that a successor may be requested for the minute that is left of the plan, but refuses the request.
	set := stage{next: true, left: time.Minute, refuseNext: true}
	runScript(t, set, func(r *check.Run, s *stage) {
		s.start("j", 2)
		s.addSecondWorker(2)  // registers a second worker with two cores
		s.workerAlive = false // the first worker stops its heartbeats
		s.sleep(30 * time.Second)
		require.Len(r, s.nextRequests, 1)
		_, err := s.dispatch("k", 2, 5)
		require.NoError(r, err, "all cores of the other worker are free")
	})
}
