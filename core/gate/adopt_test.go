package gate

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/core/ledger/memory"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/simtest"
)

// A large job is handed to a new manager (adopted) in several requests. Each request has the time that is left until
// the job's deadline when that request is sent.
//
// In this file, runScript runs a script against a gate.
func TestEveryPartOfAnAdoptionHasCurrentTimes(t *testing.T) {
	simtest.CheckWith(t, simtest.Options{Seeds: 3}, func(r *check.Run) {
		runScript(r, nil, func(s *stage) {
			s.submit("k", func(spec *protocol.JobSpec) {
				spec.Deadline = time.Hour
				w := spec.Workflows[0]
				w.Cores, w.Target.Method, w.Target.Body = 1, "POST", make([]byte, load.MaxBody-1<<12)
				spec.Workflows = nil
				for _, name := range []string{"a", "b", "c"} {
					w.Name = name
					spec.Workflows = append(spec.Workflows, w)
				}
			})
			s.adoptionsLost = 3 // the next three requests to adopt are lost
			s.register(8)
			s.sleep(time.Minute)
			require.Greater(r, len(s.adopted), 1, "the shares do not fit in one message")
			first, last := s.adopted[0], s.adopted[len(s.adopted)-1]
			require.InDelta(r, first.Deadline, last.Deadline, float64(time.Second))
			require.Less(r, last.Deadline, time.Hour-5*time.Second)
		})
	})
}

// The manager stops expecting a job when its heartbeats no longer name any.
func TestHeartbeatsNameAJobUntilItIsAdopted(t *testing.T) {
	simtest.CheckWith(t, oneSeed, func(r *check.Run) {
		runScript(r, nil, func(s *stage) {
			named := func() []string {
				beat := &protocol.ManagerHeartbeat{Datacenter: "dc", Boot: 8}
				reply, err := call[protocol.GateHello](s, protocol.MethodManagerHeartbeat, beat)
				require.NoError(r, err)
				return reply.Adopt
			}
			job := s.job().Job
			s.adoptionsLost = 1
			s.register(8)
			require.Equal(r, []string{job}, named())
			s.sleep(10 * time.Second)
			require.Empty(r, named())
		})
	})
}

// The new manager may know nothing of the cancellation, and must not start the load.
func TestACancelledJobIsHandedOverAsEnded(t *testing.T) {
	type state struct{ hasLedger, isCancelled bool }
	for _, c := range []state{{false, false}, {false, true}, {true, false}, {true, true}} {
		simtest.CheckWith(t, oneSeed, func(r *check.Run) {
			var disk *memory.Disk
			if c.hasLedger {
				disk = &memory.Disk{}
			}
			runScriptOn(r, disk, nil, func(s *stage) {
				s.sleep(time.Second)
				job := s.job().Job
				if c.isCancelled {
					s.cancel(job)
				}
				s.register(8)
				s.sleep(time.Second)
				require.Len(r, s.adopted, 1, "%+v", c)
				require.Equal(r, c.isCancelled, s.adopted[0].Ended, "%+v", c)
			})
		})
	}
}

// The new manager learns from its workers how the load ended, so the result that the previous manager never sent still
// arrives.
func TestAnEndedJobIsHandedOverWhileItLacksAResult(t *testing.T) {
	simtest.CheckWith(t, fewSeeds, func(r *check.Run) {
		runScript(r, func(c *Config) { c.Retention = time.Minute }, func(s *stage) {
			job := s.submit("k", func(spec *protocol.JobSpec) { spec.Deadline = 5 * time.Second }).Job
			s.sleep(10 * time.Second)
			require.Equal(r, protocol.JobTimeout, s.status(job).State)
			require.Equal(r, []string{job}, s.register(8).Adopt)
			s.sleep(time.Second)
			require.Len(r, s.adopted, 1)
			require.True(r, s.adopted[0].Ended)
			require.Len(r, s.adopted[0].Shares, 1)
			s.end(job, "wf")
			s.sleep(time.Second)
			require.Len(r, s.ends, 2, "the result has a revision")
			require.Empty(r, s.register(9).Adopt, "nothing is missing any more")
		})
	})
}

// The manager takes no new work before it has all jobs that the response to its registration names.
func TestAJobThatEndsWhileAManagerRegistersIsHandedOver(t *testing.T) {
	simtest.CheckWith(t, fewSeeds, func(r *check.Run) {
		runScript(r, nil, func(s *stage) {
			job := s.job().Job
			var named []string
			s.observe = func(event any) {
				if f, is := event.(fact.State); is && f.To == protocol.JobCancelled {
					s.underTest.term.Load().requireAdoption("dc", false)
					named = s.underTest.term.Load().unadoptedJobs("dc")
				}
			}
			s.cancel(job)
			s.end(job, "wf")
			s.sleep(time.Second)
			require.Equal(r, []string{job}, named)
			require.Len(r, s.adopted, 1)
			require.True(r, s.adopted[0].Ended)
		})
	})
}

// The gate has received all measurements of a worker's load, but a new manager does not know how that load ended.
func TestACompleteResultOutlivesItsManager(t *testing.T) {
	simtest.CheckWith(t, fewSeeds, func(r *check.Run) {
		runScript(r, nil, func(s *stage) {
			job := s.job("second").Job
			s.end(job, "wf")
			s.register(8)
			s.sleep(time.Second)
			require.Len(r, s.adopted, 1)
			require.Len(r, s.adopted[0].Shares, 1)
			require.Equal(r, "second", s.adopted[0].Shares[0].Workflow.Name)
		})
	})
}

func TestANewManagerDoesNotWaitToAdoptAJobThatHasEnded(t *testing.T) {
	simtest.CheckWith(t, fewSeeds, func(r *check.Run) {
		runScript(r, func(c *Config) { c.Retention = time.Minute }, func(s *stage) {
			job := s.job().Job
			s.adoptionsLost = 1000
			require.Equal(r, []string{job}, s.register(8).Adopt)
			s.end(job, "wf")
			s.sleep(time.Second)
			require.True(r, s.status(job).State.Terminal())
			require.Empty(r, s.register(9).Adopt)
		})
	})
}
