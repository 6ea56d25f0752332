package scenarios

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/scenarios/internal/invariant"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
)

// drained is the key of a failure in which a node has shut down too early or too late.
const drained = "drained"

// serversDrain returns the scenario in which a server shuts down gracefully.
//
// In a Scenario, InWorld means that it runs only in the simulator, and Usual that it takes no rare branches.
func serversDrain() *Scenario {
	return &Scenario{
		ID: "servers-drain", Family: shutdownFamily, InWorld: true, Usual: true,
		Line: "a server shuts down with time enough for its job, while measurements are held up: " +
			"that changes no result, and it ends soon after the job",
		Shape:      Shape{Datacenters: 1, Workers: 2, Clients: 1, Script: load.Script{Latency: time.Second / 3}},
		Invariants: []string{invariant.SameResult, invariant.Conservation, invariant.Liveness},
		Sometimes:  []string{"a node that leaves waited", "a node left in order"},
		Vary: func(s *Stage) {
			// Mild says that the faults of the run must not change the result of any job.
			s.audit.Mild, s.audit.Gate.Windows.MaximumAge = true, time.Minute
			s.setRetention(time.Minute)
		},
		Body: func(s *Stage) { s.Client(0, s.drainServer) },
	}
}

// drainServer submits a job, shuts down a worker, the manager or the gate while it runs, and stalls a link. It waits
// for the job's end, and requires that the node exits soon afterwards.
func (s *Stage) drainServer(env core.Env, c *client.Client) {
	gate, manager, worker := topo.Gate, topo.Manager(0), topo.Worker(0, 0)
	s.sleep(env, 2*time.Second)
	late, kinds := seconds(check.Draw(s.Run, "reports are late by", 0, 0.05, 0.4)), invariant.MessageKinds{}
	s.World.AddRule("late reports", func(p sim.Packet) sim.Verdict {
		if late > 0 && p.Link.From == worker && methodOf(kinds.Of(p.Body)) == protocol.MethodReport {
			return sim.DeliverAfter(late)
		}
		return sim.NextRule()
	})
	session := s.mustSubmit(env, c, s.job("j", 10, 3*time.Second))
	for len(s.Truth.Streams()) < s.Shape.Workers {
		s.sleep(env, 50*time.Millisecond)
	}
	leaver := s.World.Node(check.Draw(s.Run, "who leaves", worker, manager, gate))
	s.World.After(seconds(check.Draw(s.Run, "it leaves after", 1, 0, 2.7, 3.1)), "shutdown", leaver.Stop)
	s.sleep(env, seconds(check.Draw(s.Run, "a link stalls after", 2.5, 0.5, 3)))
	s.runFaults(env, func() {
		link := check.Draw(s.Run, "the link", sim.Link{From: worker, To: manager}, sim.Link{From: manager, To: worker},
			sim.Link{From: manager, To: gate}, sim.Link{From: gate, To: manager},
			sim.Link{From: gate, To: topo.Client(0)})
		s.World.Hold(link)
		s.sleep(env, seconds(check.Draw(s.Run, "it stalls for", 0, 0.8, 3)))
		// A gate that shuts down does not wait for a client whose connection has broken.
		if link.To != topo.Client(0) && check.Draw(s.Run, "its messages are lost", false, true) {
			s.World.Cut(link.To, link.From)
		}
		s.World.Release(link)
	})
	s.await(env, session, maxJobWait)
	s.awaitExit(env, leaver, seconds(redeliveryMargin))
}

// awaitExit requires that the process of a node ends within a time.
func (s *Stage) awaitExit(env core.Env, node *sim.Node, within time.Duration) {
	for until := s.World.Now() + within - node.Delayed(); node.HasTasks(); s.sleep(env, 100*time.Millisecond) {
		if s.World.Now() > until+node.Delayed() {
			s.Run.Unreachable(drained, "%s has had nothing to wait for since %v, and still has the tasks %q",
				node.Name(), within, node.Tasks())
			return
		}
	}
}

func clientDrains() *Scenario {
	return &Scenario{
		ID: "client-drains", Family: shutdownFamily, InWorld: true, Usual: true,
		Line: "a client shuts down while its callbacks lag: they get every push that has arrived, " +
			"its waits end, and the job continues",
		Shape:        Shape{Datacenters: 1, Workers: 1, Clients: 2},
		Invariants:   []string{invariant.ClientOrder, invariant.SameResult},
		Sometimes:    []string{"a node that leaves waited", "a node left in order"},
		needsDetails: fineWindows, // every run must have short windows
		Body: func(s *Stage) {
			s.audit.Mild = true
			l := &leavingClient{stage: s, name: topo.Client(1)}
			s.watch(l.observe)
			s.Client(0, l.play)
		},
	}
}

// leavingClient is the second client of clientDrains. It follows the job with two subscriptions.
type leavingClient struct {
	stage   *Stage
	name    string
	arrived uint64    // the number of the last push that the client has received
	handed  [2]uint64 // the number of the last push that each subscription has taken
	calling int       // callbacks that have not returned
}

// play runs on the first client: it submits the job, boots the second client, and shuts that client down.
func (l *leavingClient) play(env core.Env, c *client.Client) {
	session := l.stage.mustSubmit(env, c, l.stage.job("j", 10, 2*time.Second))
	l.stage.Host.Boot(l.name, func(env core.Env) { l.follow(env, session.Job()) })
	l.stage.sleep(env, seconds(check.Draw(l.stage.Run, "it leaves after", 1, 0.002, 0.01, 0.51, 1.95, 2.5, 12)))
	node := l.stage.World.Node(l.name)
	node.Stop()
	for l.lags() {
		if !slices.Contains(node.Tasks(), "client") {
			l.stage.Run.Unreachable(drained, "Run of %s has returned before its callbacks", l.name)
		}
		l.stage.sleep(env, 100*time.Millisecond)
	}
	l.stage.awaitExit(env, node, time.Second)
	l.stage.await(env, session, maxJobWait)
}

// follow runs on the second client: it subscribes to the job with slow callbacks, and waits for the job's end.
func (l *leavingClient) follow(env core.Env, job string) {
	c, err := l.stage.cluster.NewClient(env, l.name, 0)
	if err != nil {
		l.stage.Run.Fatalf("%s: %v", l.name, err)
	}
	ctx := context.WithoutCancel(env.Context())
	session := c.FollowWith(protocol.Submitted{Job: job}, func(session *client.Session) {
		for i := range l.handed {
			lag := seconds(check.Draw(l.stage.Run, "callback "+oneBased(i)+" takes", 0.6, 0, 0.1))
			_, _ = session.Subscribe(strconv.Itoa(i), client.Callbacks{ // Subscribe fails if the client has shut down.
				Windows: func([]stats.Window) { _ = env.Sleep(ctx, lag) },
			})
		}
	})
	if _, err := session.Wait(ctx); err != nil && !errors.Is(err, client.ErrStopped) {
		l.stage.Run.Unreachable(drained, "the wait of %s ends with %v", l.name, err)
	}
}

// lags reports whether a callback is running, or a subscription has not yet taken every push that has arrived.
func (l *leavingClient) lags() bool { return l.calling > 0 || slices.Min(l.handed[:]) < l.arrived }

func (l *leavingClient) observe(o sim.Observation) {
	if o.Node != l.name {
		return
	}
	switch f := o.Event.(type) {
	case fact.PushIn:
		l.arrived = max(l.arrived, f.Number)
	case fact.HandedOver:
		i, _ := strconv.Atoi(f.Subscription)
		l.handed[i] = f.Number
		l.calling++
	case fact.CallbackEnded:
		l.calling--
	case fact.Leaving:
		if f.Waits == "" && l.lags() {
			l.stage.Run.Unreachable(drained,
				"%s leaves after push %d; its subscriptions are at %d, and %d callbacks run",
				l.name, l.arrived, l.handed, l.calling)
		}
	}
}
