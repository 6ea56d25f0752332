package gate

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/simtest"
)

// parallel submits a job with one workflow for each given number of cores, and returns its ID. The stage is the
// scripted peer that acts as the client and the manager of the gate under test. Its datacenter has four cores.
func (s *stage) parallel(cores ...uint32) string {
	return s.submit("k", func(spec *protocol.JobSpec) {
		w := spec.Workflows[0]
		spec.Workflows = nil
		for i, n := range cores {
			w.Name, w.Cores = string(rune('a'+i)), n
			spec.Workflows = append(spec.Workflows, w)
		}
	}).Job
}

func TestWorkflowsThatDoNotWaitForEachOtherStartTogether(t *testing.T) {
	simtest.CheckWith(t, fewSeeds, func(r *check.Run) {
		runScript(r, nil, func(s *stage) {
			s.observe = func(any) { s.noRoom = len(s.dispatched) >= 2 } // The datacenter refuses the third workflow.
			job := s.parallel(1, 2, 1)
			s.observe = nil
			require.Equal(r, "b", s.dispatched[0].Workflow.Name, "b needs cores of its own, so it goes first")
			for _, w := range s.status(job).Workflows {
				require.Equal(r, protocol.WorkflowDispatched, w.State, "%s must wait for the refused workflow", w.Name)
			}
			s.noRoom = false
			s.sendHeartbeats(2 * time.Second)
			for _, w := range s.status(job).Workflows {
				require.Equal(r, protocol.WorkflowRunning, w.State)
			}
		})
	})
}

func TestAJobThatDoesNotFitDoesNotStartAndSaysWhatItNeeds(t *testing.T) {
	for _, c := range []struct {
		name  string
		cores []uint32
		want  string
	}{
		{"cores of their own", []uint32{3, 2, 1},
			"5 cores are needed at once in datacenter dc, which has 4"},
		{"shared cores", []uint32{1, 1, 1, 1, 1, 1}, ""},
	} {
		simtest.CheckWith(t, oneSeed, func(r *check.Run) {
			runScript(r, func(c *Config) { c.Retention = time.Minute }, func(s *stage) {
				job := s.parallel(c.cores...)
				if c.want == "" {
					require.Equal(r, protocol.JobRunning, s.status(job).State, c.name)
					return
				}
				require.Equal(r, protocol.JobQueued, s.status(job).State, c.name)
				require.Equal(r, "waiting for workers to join: "+c.want, s.status(job).Message, c.name)
				s.sendHeartbeats(2 * time.Minute)
				require.Equal(r, protocol.JobTimeout, s.status(job).State, c.name)
				require.Contains(r, s.status(job).Message, c.want, c.name)
				require.Empty(r, s.dispatched, c.name)
			})
		})
	}
}
