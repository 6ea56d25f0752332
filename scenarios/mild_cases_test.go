package scenarios

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/gate"
	"github.com/windtunnel/windtunnel/core/manager"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/choice"
)

// This file has mild runs that the generated scenarios do not cover. In a mild run, faults must not change any job's
// result.

// mildCase is a running job at 20 requests a second, and its client.
type mildCase struct {
	stage   *Stage
	env     core.Env
	client  *client.Client
	session *client.Session
}

// mustCostNothing runs a script one second into a job. The job must have the same result as without the script.
func mustCostNothing(t *testing.T, shape Shape, length time.Duration, script func(mildCase)) {
	t.Helper()
	shape.Datacenters, shape.Workers, shape.Cores = 1, 2, 1
	// InWorld: the scenario runs only in the simulator. Usual: it takes no rare branches.
	sc := Scenario{InWorld: true, Usual: true, Shape: shape}
	sc.Vary = func(s *Stage) {
		s.audit.Mild = true
		s.setRetention(time.Minute)
	}
	sc.Body = func(s *Stage) {
		s.Client(0, func(env core.Env, c *client.Client) {
			session := s.mustSubmit(env, c, s.job("j", 20, length))
			s.sleep(env, time.Second)
			s.runFaults(env, func() { script(mildCase{s, env, c, session}) })
			s.await(env, session, maxJobWait)
		})
	}
	if f := check.Execute(check.Settings{Chooser: choice.NewReplayer(nil, nil)}, sc.Play).Failure; f != nil {
		t.Fatalf("%s: %s", f.Key, f.Message)
	}
}

// hold delays the messages of a link.
func (m mildCase) hold(from, to string, d time.Duration) {
	link := sim.Link{From: from, To: to}
	m.stage.World.Hold(link)
	m.stage.sleep(m.env, d)
	m.stage.World.Release(link)
}

// A full buffer raises the manager's backpressure level to REJECT, which delays the workers' entries.
func TestRejectMovesNoRequestToAnotherWindow(t *testing.T) {
	var fill float64
	shape := Shape{Manager: func(_ *Stage, _ int, c *manager.Config) { c.ExtraFill = func() float64 { return fill } }}
	mustCostNothing(t, shape, 10*time.Second, func(m mildCase) {
		fill = 1
		m.stage.sleep(m.env, 4*time.Second)
		fill = 0
		m.stage.await(m.env, m.session, maxJobWait)
		books := m.session.Books() // the accumulated content of all pushes to the client
		windows := books.Windows()
		require.GreaterOrEqual(m.stage.Run, len(windows), 40)
		for _, w := range windows {
			require.LessOrEqual(m.stage.Run, w.Counts.Sent(), uint64(6), "three from each worker fit into 250 ms")
		}
	})
}

// A gap replaces the pushes that the gate has dropped while its client was cut off. It must include the counts that
// arrived late for their windows.
func TestAGapHasTheLatestRevisionOfEachWindow(t *testing.T) {
	mustCostNothing(t, Shape{Gate: func(c *gate.Config) { c.ReplayLog = 16 }}, 30*time.Second, func(m mildCase) {
		m.stage.audit.Mild = false // A gap has only the sum of its windows.
		m.stage.World.Partition([]string{topo.Gate}, []string{topo.Client(0)})
		m.stage.sleep(m.env, 2*time.Second)
		m.hold(topo.Worker(0, 1), topo.Manager(0), 3*time.Second)
		m.stage.sleep(m.env, 20*time.Second)
		m.stage.World.Heal()
		m.stage.await(m.env, m.session, maxJobWait)
		books := m.session.Books()
		require.EqualValues(m.stage.Run, 600, books.Windowed().Sent())
	})
}

func TestWorkersLeaveAStalledManagerForItsStandby(t *testing.T) {
	mustCostNothing(t, Shape{Standbys: 1}, 30*time.Second, func(m mildCase) {
		leader := m.stage.World.Node(topo.Manager(0))
		leader.Pause()
		m.stage.await(m.env, m.session, maxJobWait)
		leader.Resume()
	})
}

func TestAGateThatShutsDownWaitsForItsSlowestClient(t *testing.T) {
	mustCostNothing(t, Shape{Clients: 2}, 4*time.Second, func(m mildCase) {
		m.stage.Client(1, func(env core.Env, c *client.Client) {
			_, err := m.stage.attach(c, m.session.Job(), 0).Wait(env.Context())
			require.NoError(m.stage.Run, err)
		})
		m.stage.sleep(m.env, time.Second)
		m.stage.World.Node(topo.Gate).Stop()
		m.hold(topo.Client(1), topo.Gate, 4*time.Second)
	})
}

func TestAGateThatShutsDownAcceptsTheRetryOfASubmission(t *testing.T) {
	mustCostNothing(t, Shape{}, 4*time.Second, func(m mildCase) {
		m.stage.World.Node(topo.Gate).Stop()
		m.stage.sleep(m.env, time.Second)
		again, err := m.stage.audit.Register(m.env, m.client, m.stage.job("j", 20, 4*time.Second))
		require.NoError(m.stage.Run, err)
		require.Equal(m.stage.Run, m.session.Job(), again.Job)
	})
}

func TestClosingASessionTwiceLeavesTheNextSessionOpen(t *testing.T) {
	mustCostNothing(t, Shape{Clients: 2}, 4*time.Second, func(m mildCase) {
		m.stage.Client(1, func(env core.Env, c *client.Client) {
			old := m.stage.attach(c, m.session.Job(), 0)
			old.Close()
			next := m.stage.attach(c, m.session.Job(), 0)
			old.Close()
			m.stage.awaitCompleted(env, next)
		})
	})
}
