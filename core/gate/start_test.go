package gate

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/simtest"
)

// A manager that sends heartbeats may still fail to respond to dispatches, the gate's requests to start a workflow: it
// may be short of CPU time, or the network may fail in one direction. The job must then not lose that datacenter.
func TestADatacenterThatSendsHeartbeatsIsNotGivenUp(t *testing.T) {
	simtest.CheckWith(t, fewSeeds, func(r *check.Run) {
		lives := check.Draw(r, "its manager sends heartbeats", true, false)
		// runScript runs the function against a gate. Its stage plays the gate's client and the manager of datacenter
		// "dc".
		runScript(r, func(c *Config) { c.DispatchTimeout = time.Second }, func(s *stage) {
			s.dispatchesLost = 8
			s.dispatchesFail = check.Draw(r, "the dispatches fail at once", true, false)
			s.submit("k", func(*protocol.JobSpec) {})
			for range 20 {
				if lives {
					s.sendHeartbeats(time.Second)
				} else {
					s.sleep(time.Second)
				}
			}
			runs := func(state fact.State) bool { return state.To == protocol.JobRunning }
			require.Equal(r, lives, slices.ContainsFunc(s.states, runs))
		})
	})
}

func TestAJobFailsAtOnceIfADatacenterRefusesItPermanently(t *testing.T) {
	simtest.CheckWith(t, fewSeeds, func(r *check.Run) {
		runScript(r, nil, func(s *stage) {
			s.refusal = rpc.Errorf(rpc.NotPermitted, "not by this gate")
			job := s.submit("k", func(*protocol.JobSpec) {}).Job
			status := s.status(job)
			require.Equal(r, protocol.JobFailed, status.State)
			require.Contains(r, status.Message, "datacenter dc refused: ")
			require.Contains(r, status.Message, "not by this gate")
		})
	})
}

func TestAResultSaysWhetherADatacenterRefusedTheJobAsInvalid(t *testing.T) {
	simtest.CheckWith(t, fewSeeds, func(r *check.Run) {
		runScript(r, nil, func(s *stage) {
			code := check.Draw(r, "the refusal", rpc.Invalid, rpc.NotPermitted)
			s.refusal = rpc.Errorf(code, "no")
			s.subscribe(s.submit("k", func(*protocol.JobSpec) {}).Job)
			s.sleep(time.Second)
			require.Contains(r, s.finalResult.Message, "datacenter dc refused: ")
			require.Equal(r, code == rpc.Invalid, s.finalResult.Workflows[0].Datacenters[0].Invalid)
		})
	})
}

// A firewall may allow calls from the manager to the gate, but block calls from the gate to the manager.
func TestAJobSaysWhyItWaitsForADatacenterThatSendsHeartbeats(t *testing.T) {
	simtest.CheckWith(t, fewSeeds, func(r *check.Run) {
		runScript(r, func(c *Config) { c.DispatchTimeout, c.Retention = time.Second, time.Minute }, func(s *stage) {
			s.dispatchesLost = 1000
			job := s.submit("k", func(spec *protocol.JobSpec) { spec.Deadline = time.Hour }).Job
			s.sendHeartbeats(maxUnanswered / 2)
			why := "waiting for the manager of datacenter dc: no response in time"
			require.Contains(r, s.status(job).Message, why)
			s.sendHeartbeats(maxUnanswered/2 + 5*time.Second)
			status := s.status(job)
			require.Equal(r, protocol.JobFailed, status.State)
			require.Regexp(r, `datacenter dc did not respond to \d+ dispatches: no response in time`, status.Message)
		})
	})
}

// Although its response is lost, the manager may have allocated cores for the first job. If a job with a higher
// priority went ahead of that job, it would wait for those cores in vain.
func TestAJobWhoseDispatchIsNotAnsweredIsNotOvertaken(t *testing.T) {
	for _, c := range []struct {
		name    string
		tries   int
		timeout time.Duration
		full    bool // the datacenter is full when the second workflow is dispatched
	}{
		{"it is dispatched again", 3, 2 * time.Second, false},
		{"one workflow is given up, and the other one waits for room", 1, 700 * time.Millisecond, true},
	} {
		simtest.CheckWith(t, fewSeeds, func(r *check.Run) {
			change := func(config *Config) { config.DispatchTries, config.DispatchTimeout = c.tries, c.timeout }
			runScript(r, change, func(s *stage) {
				s.dispatchesLost, s.noRoom = 1, c.full
				submit := func(key string, priority uint32) string {
					return s.submit(key, func(spec *protocol.JobSpec) {
						second := spec.Workflows[0]
						second.Name = "second"
						spec.Workflows = append(spec.Workflows, second)
						spec.ShareTarget, spec.Priority = true, priority
					}).Job
				}
				first, other := submit("first", 0), submit("other", 9)
				s.noRoom = false
				s.sendHeartbeats(5 * time.Second)
				require.Equal(r, protocol.JobRunning, s.status(first).State, c.name)
				require.Equal(r, protocol.JobQueued, s.status(other).State, c.name)
			})
		})
	}
}
