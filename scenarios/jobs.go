package scenarios

import (
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/sim"
)

// maxJobWait is more than any job of a scenario may take: its deadline, two timeouts for silent workers, and its
// result wait.
const maxJobWait = 2 * time.Minute

// runTogether submits jobs one right after another, so that they run at the same time, and waits for all
// results.
func (s *Stage) runTogether(env core.Env, c *client.Client, specs []protocol.JobSpec) {
	var sessions []*client.Session
	for _, spec := range specs {
		session, err := s.submit(env, c, spec)
		if err != nil {
			continue
		}
		sessions = append(sessions, session)
	}
	for _, session := range sessions {
		s.await(env, session, maxJobWait)
	}
}

// run runs a job that must be accepted, and returns its result.
func (s *Stage) run(env core.Env, c *client.Client, spec protocol.JobSpec) (protocol.JobResult, bool) {
	return s.await(env, s.mustSubmit(env, c, spec), maxJobWait)
}

// mustSubmit is submit for a job that must be accepted.
func (s *Stage) mustSubmit(env core.Env, c *client.Client, spec protocol.JobSpec) *client.Session {
	session, err := s.submit(env, c, spec)
	if err != nil {
		s.Run.Fatalf("not submitted: %v", err)
	}
	return session
}

// mustComplete runs jobs that nothing prevents from completing, and requires that they complete.
func (s *Stage) mustComplete(env core.Env, c *client.Client, specs []protocol.JobSpec) {
	var sessions []*client.Session
	for _, spec := range specs {
		session := s.mustSubmit(env, c, spec)
		s.audit.ExpectCompleted(session.Job())
		sessions = append(sessions, session)
	}
	for _, session := range sessions {
		s.await(env, session, maxJobWait)
	}
}

// slowDownCPU makes a node's CPU slow, so that its tasks interleave more. It does nothing unless the scenario runs in a
// simulated World.
func (s *Stage) slowDownCPU(node string) {
	if s.World != nil {
		// The numbers are the relative weights of stalls of 0, 0.1, 1, 10 and 100 ms.
		s.World.Node(node).SetStalls(sim.StallWeights{6000, 2400, 1400, 190, 10})
	}
}

// smallWindows returns the configuration of short windows that close soon after they end.
func smallWindows() stats.Config {
	c := stats.DefaultConfig()
	c.Size = 50 * time.Millisecond
	c.DriftTolerance, c.ClosingTolerance = 10*time.Millisecond, 100*time.Millisecond
	return c
}

// waitForJobID waits for the id of a job that another client submits. It returns "" if there is none in time.
func (s *Stage) waitForJobID(env core.Env) string {
	for env.Now() < core.Instant(maxJobWait) {
		if id := s.sharedJob.Load(); id != nil {
			return *id
		}
		s.sleep(env, 50*time.Millisecond)
	}
	return ""
}

// shareJobID lets waitForJobID return an id.
func (s *Stage) shareJobID(id string) { s.sharedJob.Store(&id) }
