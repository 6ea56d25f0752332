package scenarios

import (
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/ledger/memory"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/scenarios/internal/invariant"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim/check"
)

const interruptionFamily = "interruptions that clients must not notice"

// interruptions returns the scenarios of faults that a client's retries and the ledger hide completely.
func interruptions() []*Scenario {
	return []*Scenario{responsesAreLost(), outagesDoNotAddUp(), queueKeepsItsOrder()}
}

// durableShape is one worker behind a gate with a ledger.
func durableShape() Shape {
	return Shape{
		Datacenters: 1, Workers: 1, Clients: 1, Cores: 1, Worker: patientWorker,
		Disk: &memory.Faults{Latency: 20 * time.Millisecond},
	}
}

func responsesAreLost() *Scenario {
	return &Scenario{
		ID: "change-responses-lost", Family: interruptionFamily, InWorld: true, Usual: true,
		Line:       "the response to each change is late, and the client retries: each is confirmed, and made once",
		Shape:      durableShape(),
		Invariants: []string{invariant.Reference},
		Sometimes:  []string{"a job was COMPLETED"},
		Body:       func(s *Stage) { s.Client(0, s.changeWithoutResponses) },
	}
}

func (s *Stage) changeWithoutResponses(env core.Env, c *client.Client) {
	session, err := s.submit(env, c, s.job("j", 4, 30*time.Second))
	if err != nil {
		s.Run.Errorf("not submitted: %v", err)
		return
	}
	for _, change := range []protocol.Change{{Rate: load.PerSecond(2)}, {Action: load.Pause}, {Action: load.Resume}} {
		s.sleep(env, time.Second)
		change.Job = session.Job()
		s.disturb(env, func() {
			s.World.PartitionOneWay([]string{topo.Gate}, []string{topo.Client(0)})
			s.World.After(client.DefaultConfig().CallTimeout+time.Second/2, "heal", s.World.Heal)
			_, err = s.audit.Model.Change(env.Context(), c, change)
		})
		if err != nil {
			s.Run.Errorf("%+v is not confirmed: %v", change, err)
		}
	}
	s.await(env, session, longEnough)
}

func outagesDoNotAddUp() *Scenario {
	shape := durableShape()
	shape.Client = func(c *client.Config) { c.GateTimeout = 15 * time.Second }
	return &Scenario{
		ID: "outages-do-not-add-up", Family: interruptionFamily, InWorld: true, Usual: true,
		Line:       "the gate is down three times, together for longer than a client waits: the client gets its result",
		Shape:      shape,
		Invariants: []string{invariant.Liveness, invariant.Conservation},
		Sometimes:  []string{"a job was COMPLETED", "a restarted gate continued a job"},
		Body:       func(s *Stage) { s.Client(0, s.waitThroughOutages) },
	}
}

func (s *Stage) waitThroughOutages(env core.Env, c *client.Client) {
	session, err := s.submit(env, c, s.job("j", 2, 35*time.Second))
	if err != nil {
		s.Run.Errorf("not submitted: %v", err)
		return
	}
	s.disturb(env, func() {
		for range 3 {
			s.sleep(env, 4*time.Second)
			s.crashFor(env, topo.Gate, 7*time.Second)
		}
	})
	if _, err := session.Wait(env.Context()); err != nil {
		s.Run.Errorf("the client gave up: %v", err)
	}
}

func queueKeepsItsOrder() *Scenario {
	return &Scenario{
		ID: "queue-keeps-its-order", Family: interruptionFamily, InWorld: true, Usual: true,
		Line:       "a gate that has forgotten earlier jobs restarts with a queue: a new job goes to its end",
		Shape:      durableShape(),
		Invariants: []string{invariant.InTurn},
		Sometimes:  []string{"a restarted gate continued a job", "a start waited for its turn"},
		Body:       func(s *Stage) { s.Client(0, s.queueAcrossRestart) },
	}
}

func (s *Stage) queueAcrossRestart(env core.Env, c *client.Client) {
	submit := func(name string, duration time.Duration) *client.Session {
		spec := s.job(name, 2, duration)
		spec.Deadline = time.Minute
		session, err := s.submit(env, c, spec)
		if err != nil {
			s.Run.Fatalf("not submitted: %v", err)
		}
		return session
	}
	for n := range check.Draw(s.Run, "earlier jobs", 3, 2) {
		s.await(env, submit("earlier "+number(n), time.Second), longEnough)
	}
	s.waitForRemoval(env)
	submit("running", 10*time.Second)
	waiting := submit("waiting", time.Second)
	s.disturb(env, func() { s.crashFor(env, topo.Gate, time.Second) })
	later := submit("later", 5*time.Second)
	s.await(env, waiting, longEnough)
	if later.ResultSoFar().State.Terminal() {
		s.Run.Errorf("job %s has overtaken %s, which was accepted before the restart", later.Job(), waiting.Job())
	}
	s.await(env, later, longEnough)
}
