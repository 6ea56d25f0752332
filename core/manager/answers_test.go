package manager

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/core/wire"
	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/simtest"
)

// managerState is a state in which a manager gets requests.
type managerState struct {
	name     string
	neverLed bool           // the manager has never led, so it knows neither workers nor jobs
	set      func() stage   // returns the settings of the scripted gate and worker
	enter    func(s *stage) // brings the manager into the state; may be nil
}

// inTerm returns the gate's response to a manager that leads.
func inTerm(term uint64) *protocol.GateHello {
	return &protocol.GateHello{GateBoot: 3, Incarnation: term, Term: term}
}

// firstLeader returns the settings under which the manager leads in term 1.
func firstLeader() stage { return stage{gateHello: inTerm(1)} }

// registerAgain makes the manager register again. The gate responds with leads, or not at all if leads is nil.
func (s *stage) registerAgain(leads *protocol.GateHello) {
	s.gateHello, s.ignoresHello, s.managerReplaced = leads, leads == nil, true
	s.sleep(1500 * time.Millisecond)
	s.managerReplaced = false
	s.sleep(time.Second)
}

var managerStates = []managerState{
	{name: "leads", set: firstLeader},
	{name: "not registered", neverLed: true, set: func() stage { return stage{noWorker: true, gateSilent: true} }},
	{name: "stands by", neverLed: true, set: func() stage {
		return stage{noWorker: true, gateHello: &protocol.GateHello{GateBoot: 3, Standby: true}}
	}},
	{name: "led before", set: firstLeader, enter: func(s *stage) {
		s.registerAgain(&protocol.GateHello{GateBoot: 3, Standby: true})
	}},
	{name: "leads again, and awaits its jobs", set: firstLeader, enter: func(s *stage) {
		hello := inTerm(3)
		hello.Adopt = []string{"j", "x"}
		s.registerAgain(hello)
	}},
	{name: "registers again", set: firstLeader, enter: func(s *stage) { s.registerAgain(nil) }},
	{name: "lost its gate", set: firstLeader, enter: func(s *stage) {
		s.gateSilent = true
		s.sleep(s.underTest.config.gateTimeout() + 2*time.Second)
	}},
	{name: "is leaving", set: firstLeader, enter: func(s *stage) {
		s.manager.Stop()
		s.sleep(time.Second)
	}},
}

// managerRequest is a request about a job, or by a worker. The suffix ", of several" after its method means that the
// worker knows several managers, and goes to another manager if this one does not lead.
type managerRequest struct {
	method string
	of     func(job, worker string) wire.Message // builds the request
}

var managerRequests = []managerRequest{
	{protocol.MethodWorkerRegister, func(_, worker string) wire.Message {
		return new(workerHello(worker, 1, 2))
	}},
	{protocol.MethodWorkerRegister + ", of several", func(_, worker string) wire.Message {
		return &protocol.WorkerHello{Worker: worker, Incarnation: 1, Cores: 2, Several: true, Edition: protocol.Edition}
	}},
	{protocol.MethodWorkerHeartbeat, func(_, worker string) wire.Message {
		return &protocol.WorkerHeartbeat{Worker: worker, Incarnation: 1}
	}},
	{protocol.MethodWorkerHeartbeat + ", of several", func(_, worker string) wire.Message {
		return &protocol.WorkerHeartbeat{Worker: worker, Incarnation: 1, Several: true}
	}},
	{protocol.MethodReport, func(_, worker string) wire.Message {
		return &protocol.Report{Worker: worker, Incarnation: 1}
	}},
	{protocol.MethodAttemptEnded, func(job, worker string) wire.Message {
		return &protocol.Ended{Stream: streamOf(job), Worker: worker, Incarnation: 1, State: protocol.EndCompleted}
	}},
	{protocol.MethodAttemptRefused, func(job, worker string) wire.Message {
		return &protocol.Refused{Stream: streamOf(job), Worker: worker, Incarnation: 1}
	}},
	{protocol.MethodDispatch, func(job, _ string) wire.Message { return dispatchOf(job, 1, 5) }},
	{protocol.MethodOpen, func(job, _ string) wire.Message {
		return &protocol.Open{Job: job, Token: 5, GateBoot: 3, Workflow: "wf"}
	}},
	{protocol.MethodGateMarks, func(string, string) wire.Message { return &protocol.Marks{} }},
	{protocol.MethodAdopt, func(job, _ string) wire.Message {
		adopt := (&stage{}).adoption()
		adopt.Job = job
		return adopt
	}},
	{protocol.MethodExtend, func(job, _ string) wire.Message {
		return &protocol.Extend{Job: job, Token: 5, Left: time.Hour}
	}},
	{protocol.MethodJobEnd, func(job, _ string) wire.Message { return &protocol.JobEnd{Job: job, Token: 5} }},
}

// managerAnswers lists a manager's response to each request in each state. Where a row has two responses, the first is
// for a job or worker that the manager knew when it led, and the second for an unknown job or worker. "-" means no
// response.
const managerAnswers = `
leads
  worker.register               ok
  worker.register, of several   ok
  worker.heartbeat              ok
  worker.heartbeat, of several  ok
  worker.report                 -
  attempt.ended                 ok | not found
  attempt.refused               ok
  workflow.dispatch             ok
  attempt.open                  ok | not found
  gate.marks                    -
  job.adopt                     ok
  job.extend                    ok | not found
  job.end                       ok

not registered
  worker.register               ok
  worker.register, of several   not owner
  worker.heartbeat              ok
  worker.heartbeat, of several  not owner
  worker.report                 -
  attempt.ended                 busy
  attempt.refused               ok
  workflow.dispatch             busy
  attempt.open                  busy
  gate.marks                    -
  job.adopt                     busy
  job.extend                    busy
  job.end                       busy

stands by
  worker.register               not owner
  worker.register, of several   not owner
  worker.heartbeat              not owner
  worker.heartbeat, of several  not owner
  worker.report                 -
  attempt.ended                 busy
  attempt.refused               ok
  workflow.dispatch             busy
  attempt.open                  busy
  gate.marks                    -
  job.adopt                     busy
  job.extend                    busy
  job.end                       busy

led before
  worker.register               not owner
  worker.register, of several   not owner
  worker.heartbeat              not owner
  worker.heartbeat, of several  not owner
  worker.report                 -
  attempt.ended                 busy
  attempt.refused               ok
  workflow.dispatch             busy
  attempt.open                  busy
  gate.marks                    -
  job.adopt                     busy
  job.extend                    busy
  job.end                       busy

leads again, and awaits its jobs
  worker.register               ok
  worker.register, of several   ok
  worker.heartbeat              ok
  worker.heartbeat, of several  ok
  worker.report                 -
  attempt.ended                 busy
  attempt.refused               ok
  workflow.dispatch             busy
  attempt.open                  busy
  gate.marks                    -
  job.adopt                     ok
  job.extend                    busy
  job.end                       ok

registers again
  worker.register               ok
  worker.register, of several   ok
  worker.heartbeat              ok
  worker.heartbeat, of several  ok
  worker.report                 -
  attempt.ended                 ok | not found
  attempt.refused               ok
  workflow.dispatch             ok
  attempt.open                  ok | not found
  gate.marks                    -
  job.adopt                     busy
  job.extend                    ok | not found
  job.end                       busy

lost its gate
  worker.register               ok
  worker.register, of several   not found
  worker.heartbeat              ok
  worker.heartbeat, of several  not found
  worker.report                 -
  attempt.ended                 ok | not found
  attempt.refused               ok
  workflow.dispatch             ok
  attempt.open                  ok | not found
  gate.marks                    -
  job.adopt                     ok
  job.extend                    ok | not found
  job.end                       ok

is leaving
  worker.register               ok
  worker.register, of several   ok
  worker.heartbeat              ok
  worker.heartbeat, of several  ok
  worker.report                 -
  attempt.ended                 ok | not found
  attempt.refused               ok
  workflow.dispatch             ok | busy
  attempt.open                  ok | not found
  gate.marks                    -
  job.adopt                     ok
  job.extend                    ok | not found
  job.end                       ok
`

// Every request is sent in every state. A refused request takes no cores. A new state or request fails this test until
// it is added to managerAnswers.
func TestAnswersOfAManagerInEachState(t *testing.T) {
	need.Long(t)
	var table strings.Builder
	for _, state := range managerStates {
		fmt.Fprintf(&table, "\n%s\n", state.name)
		for _, request := range managerRequests {
			known, unknown := state.answerTo(t, request, "j", "w"), state.answerTo(t, request, "k", "v")
			if known != unknown {
				known += " | " + unknown
			}
			fmt.Fprintf(&table, "  %-29s %s\n", request.method, known)
		}
	}
	require.Equal(t, managerAnswers, table.String())
}

// answerTo makes one request to a new manager in a state.
func (state *managerState) answerTo(t *testing.T, request managerRequest, job, worker string) (answer string) {
	t.Helper()
	simtest.CheckWith(t, simtest.Options{Seeds: 1}, func(r *check.Run) {
		s := state.set()
		s.play(r, func(s *stage) {
			if !state.neverLed {
				s.start("j", 1)
			}
			if state.enter != nil {
				state.enter(s)
			}
			method, _, _ := strings.Cut(request.method, ",")
			answer = s.answerTo(method, request.of(job, worker))
		})
	})
	return answer
}

// answerTo makes a request, and describes the response. After a refusal, the manager holds the same cores as before.
func (s *stage) answerTo(method string, request wire.Message) string {
	before := s.underTest.describeAllocations()
	_, err := call[protocol.Taken](s, method, request) // Taken is an empty response, so the content is ignored.
	var refusal *rpc.RemoteError
	switch {
	case errors.As(err, &refusal):
		require.Equal(s.run, before, s.underTest.describeAllocations(), "%s was refused", method)
		return refusal.Code.Error()
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, core.ErrElapsed):
		return "-"
	}
	require.NoError(s.run, err)
	return "ok"
}

// describeAllocations describes what a manager has allocated, and for what.
func (m *Manager) describeAllocations() string {
	var text strings.Builder
	for _, x := range m.members {
		fmt.Fprintf(&text, "%s holds %d of %d; ", x.name, x.held, x.cores)
	}
	for _, j := range m.jobs {
		fmt.Fprintf(&text, "%s until %v has", j.id, j.endsAt())
		for a := range j.allAttempts() {
			fmt.Fprintf(&text, " %d cores for %v, %v;", a.shard.Cores, a.stream, a.holdsCores)
		}
	}
	return text.String()
}
