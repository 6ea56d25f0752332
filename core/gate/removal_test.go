package gate

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/core/ledger/memory"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/simtest"
)

// Clients learn of the job's end only when the ledger has it, so the job's retention time begins then.
func TestAJobThatEndsWhileNothingCanBeStoredIsKeptForItsClients(t *testing.T) {
	simtest.CheckWith(t, fewSeeds, func(r *check.Run) {
		disk := &memory.Disk{}
		runScriptOn(r, disk, func(c *Config) { c.Retention = 10 * time.Second }, func(s *stage) {
			job := s.submit("k", func(spec *protocol.JobSpec) {
				spec.Deadline, spec.ResultWait = 10*time.Second, 5*time.Second
			}).Job
			s.sleep(time.Second)
			disk.Faults.Full = 1000 // of 1,000 writes, all find the disk full
			s.sleep(2 * time.Minute)
			disk.Faults.Full = 0
			s.sleep(5 * time.Second)
			require.Equal(r, protocol.JobTimeout, s.status(job).State)
			s.sleep(time.Minute)
			_, err := call[protocol.JobStatus](s, protocol.MethodStatus, &protocol.StatusRequest{Job: job})
			require.ErrorIs(r, err, rpc.NotFound)
		})
	})
}

func TestAGateForgetsAJobOnlyWhenItsRecordsAreRemoved(t *testing.T) {
	simtest.CheckWith(t, fewSeeds, func(r *check.Run) {
		disk := &memory.Disk{}
		runScriptOn(r, disk, func(c *Config) { c.Retention = 5 * time.Second }, func(s *stage) {
			s.observe = func(event any) {
				if f, ok := event.(fact.Forgotten); ok {
					require.NotContains(r, disk.Records(), "job/"+f.Job+"/state")
				}
			}
			job := s.job().Job // submits a job, and waits until its attempts are open
			s.end(job, "wf")   // reports the workflow as completed
			s.sleep(2 * time.Second)
			disk.Faults.Full = 1000 // of 1,000 writes, all find the disk full
			s.sleep(10 * time.Second)
			s.gate.Stop()
			s.sleep(time.Minute)
			disk.Faults.Full = 0
			s.gate.Restart()
			s.sleep(time.Second)
			require.Equal(r, protocol.JobCompleted, s.status(job).State)
		})
	})
}

// A datacenter can deliver its result after the end of the job, and the disk can be full then.
func TestAJobIsKeptUntilItsLastRevisionIsDelivered(t *testing.T) {
	simtest.CheckWith(t, fewSeeds, func(r *check.Run) {
		disk := &memory.Disk{}
		runScriptOn(r, disk, nil, func(s *stage) { // the gate keeps jobs for 2 s
			job := s.job().Job
			s.subscribe(job)
			s.cancel(job)
			s.sleep(DefaultConfig().CancelWait + time.Second)
			_, err := call[protocol.StreamClosed](s, protocol.MethodStreamClose, s.closeRequest(job, "wf"))
			require.NoError(r, err)
			require.Equal(r, uint64(1), s.finalResult.Revision)
			disk.Faults.Full = 1000
			s.env.Go("late result", func() {
				_, _ = call[protocol.Taken](s, protocol.MethodResult, &protocol.Result{
					Job: job, Workflow: "wf", Datacenter: "dc", Token: 1, Incarnation: 1, Count: 1, Send: 1,
					State: protocol.EndStopped, Attempts: []protocol.AttemptEnd{{Attempt: 1, Worker: "w"}},
				})
			})
			s.sleep(time.Minute)
			require.Equal(r, uint64(1), s.finalResult.Revision)
			disk.Faults.Full = 0
			s.sleep(5 * time.Second)
			require.Greater(r, s.finalResult.Revision, uint64(1))
			s.sleep(5 * time.Second)
			_, err = call[protocol.JobStatus](s, protocol.MethodStatus, &protocol.StatusRequest{Job: job})
			require.ErrorIs(r, err, rpc.NotFound)
		})
	})
}
