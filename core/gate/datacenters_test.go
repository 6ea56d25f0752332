package gate

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/simtest"
)

// submitInThreeDCs submits a job of one request a second for 90 s in three datacenters, whose managers the test plays.
// The job's ResultWait is 30 s. It returns once the gate has told the datacenters to start the load.
func (s *stage) submitInThreeDCs() (job string) {
	for _, dc := range []string{"a", "b", "c"} {
		reply, err := call[protocol.GateHello](s, protocol.MethodManagerRegister, new(hello(dc, 7)))
		require.NoError(s.run, err)
		s.term = reply.Term // the same in all three datacenters
	}
	spec := goodJob()
	spec.Datacenters = []string{"a", "b", "c"}
	spec.ResultWait, spec.Deadline, spec.Stuck = 30*time.Second, time.Hour, time.Hour
	spec.Workflows[0].Plan = load.Plan{Rate: load.Rate{Count: 1, Per: time.Second}, Duration: 90 * time.Second}
	submitted, err := call[protocol.Submitted](s, protocol.MethodSubmit, &protocol.Submit{Key: "k", Spec: spec})
	require.NoError(s.run, err)
	s.sleep(time.Second)
	require.Equal(s.run, protocol.JobRunning, s.status(submitted.Job).State)
	return submitted.Job
}

// endIn has a datacenter end its only attempt, and report how it ended.
func (s *stage) endIn(job, datacenter string, end protocol.EndState, why string) {
	closing := s.closeRequest(job, "wf")
	closing.Stream.Datacenter = datacenter
	_, err := call[protocol.StreamClosed](s, protocol.MethodStreamClose, closing)
	require.NoError(s.run, err)
	_, err = call[protocol.Taken](s, protocol.MethodResult, &protocol.Result{
		Job: job, Workflow: "wf", Datacenter: datacenter, Token: 1, Incarnation: 1, Count: 1, Send: 1,
		State: end, Error: why, Attempts: []protocol.AttemptEnd{{Attempt: 1, Worker: "w"}},
	})
	require.NoError(s.run, err)
}

func TestADatacenterThatLostItsWorkersDoesNotCutTheOthersShort(t *testing.T) {
	simtest.CheckWith(t, fewSeeds, func(r *check.Run) {
		runScript(r, nil, func(s *stage) {
			job := s.submitInThreeDCs()
			s.endIn(job, "a", protocol.EndLost, "worker w left")
			s.sleep(85 * time.Second)
			require.False(r, s.status(job).State.Terminal(), "b and c have load to send")
			s.endIn(job, "b", protocol.EndCompleted, "")
			s.endIn(job, "c", protocol.EndCompleted, "")
			s.sleep(time.Second)
			require.Equal(r, protocol.JobPartial, s.status(job).State)
			require.Equal(r, "wf: datacenter a lost all workers that ran it: worker w left", s.status(job).Message)
		})
	})
}

// The wait for results starts with the first result, however many follow.
func TestTheWaitForTheLastDatacenterStartsAtTheFirstResult(t *testing.T) {
	simtest.CheckWith(t, fewSeeds, func(r *check.Run) {
		runScript(r, nil, func(s *stage) {
			job := s.submitInThreeDCs()
			s.sleep(90 * time.Second)
			s.endIn(job, "a", protocol.EndCompleted, "")
			s.sleep(20 * time.Second)
			s.endIn(job, "b", protocol.EndCompleted, "")
			s.sleep(9 * time.Second)
			require.NotEqual(r, protocol.JobPartial, s.status(job).State)
			s.sleep(2 * time.Second)
			require.Equal(r, protocol.JobPartial, s.status(job).State)
			require.Equal(r, "wf did not finish in datacenter c: no result within the result wait of 30s",
				s.status(job).Message)
		})
	})
}

func TestAFailedDatacenterDoesNotShortenTheWaitForTheOthers(t *testing.T) {
	simtest.CheckWith(t, fewSeeds, func(r *check.Run) {
		runScript(r, nil, func(s *stage) {
			job := s.submitInThreeDCs()
			s.endIn(job, "a", protocol.EndFailed, "no such engine")
			s.sleep(110 * time.Second)
			require.False(r, s.status(job).State.Terminal())
			s.sleep(10 * time.Second)
			require.Equal(r, protocol.JobTimeout, s.status(job).State, "b and c had no result in time")
			require.Equal(r, "wf: datacenter a failed: no such engine; "+
				"wf did not finish in datacenter b, c: no result within the result wait of 30s",
				s.status(job).Message)
		})
	})
}

func TestAJobThatTimesOutInTheQueueSaysWhatItWaitedFor(t *testing.T) {
	simtest.CheckWith(t, fewSeeds, func(r *check.Run) {
		runScript(r, nil, func(s *stage) {
			job := s.submit("k", func(spec *protocol.JobSpec) {
				spec.Datacenters, spec.Deadline = []string{"dc", "elsewhere"}, 5*time.Second
			}).Job
			s.sendHeartbeats(5 * time.Second)
			require.Equal(r, protocol.JobTimeout, s.status(job).State)
			require.Equal(r, "wf did not start in datacenter dc, elsewhere: given up after 5s in the queue, "+
				"waiting for datacenter elsewhere, which has no manager", s.status(job).Message)
		})
	})
}
