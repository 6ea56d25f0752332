package scenarios

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/gate"
	"github.com/windtunnel/windtunnel/core/manager"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/scenarios/internal/invariant"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim/check"
)

// ledgerOutages returns the scenarios of a gate that loses its ledger, its managers or itself at a chosen moment.
func ledgerOutages() []*Scenario {
	return []*Scenario{
		cancelWithoutLedger(), cancelHandedOver(), revisionWithoutLedger(), gatesWithoutLedgerUnderCancel(),
		gatesForgetCancel(),
	}
}

// failLedger has every write to the ledger fail or hang for a while. The ledger of several gates does not answer.
func (s *Stage) failLedger(env core.Env, lasts time.Duration) {
	s.audit.Model.LedgerFails()
	if s.Shape.Gates > 0 {
		s.World.Node(topo.Ledger).Pause()
		s.sleep(env, lasts)
		s.World.Node(topo.Ledger).Resume()
		return
	}
	disk := &s.audit.Disk
	if s.mayHang && check.Draw(s.Run, "its disk hangs", false, true) {
		s.World.TraceFault(fmt.Sprint("the gate's disk hangs for ", lasts))
		disk.Faults.Hangs = true
	} else {
		s.World.TraceFault(fmt.Sprint("the gate's disk is full for ", lasts))
		disk.Faults.Full = 1000
	}
	s.sleep(env, lasts)
	disk.Faults.Full, disk.Faults.Hangs = 0, false
}

// crashFor crashes a node, and starts it again after a while.
func (s *Stage) crashFor(env core.Env, node string, down time.Duration) {
	s.World.Node(node).Crash()
	s.sleep(env, down)
	s.World.Node(node).Restart()
}

// disturb runs the fault functions concurrently, and waits for them. It marks the run as disturbed until they end, so
// that the invariants about durations allow for the faults.
func (s *Stage) disturb(env core.Env, faults ...func()) {
	s.audit.Disturbed = s.World.Now() + time.Hour
	group := core.NewGroup(env, env.Context())
	for n, fault := range faults {
		group.Go("fault/"+number(n), func(context.Context) error {
			fault()
			return nil
		})
	}
	_ = group.Wait()
	s.audit.Disturbed = s.World.Now()
}

// cancelUntilAnswered cancels a job until the gate answers. It returns false if the job ended before: a gate that takes
// over may not know of a cancellation that its predecessor could not store, if the managers were restarted, too.
func (s *Stage) cancelUntilAnswered(env core.Env, c *client.Client, job string) (accepted bool) {
	for range 5 {
		if answer, err := s.audit.Cancel(env, c, job, "by the script"); err == nil {
			return answer.Accepted
		}
	}
	s.Run.Errorf("job %s could not be cancelled", job)
	return false
}

// fourSecondsWithoutGate is the time for which managers let load run while no gate answers.
func fourSecondsWithoutGate(_ *Stage, _ int, c *manager.Config) { c.GateTimeout = 4 * time.Second }

// startLongJob submits a job of a minute, and lets it run for two seconds.
func (s *Stage) startLongJob(env core.Env, c *client.Client) *client.Session {
	session := s.mustSubmit(env, c, s.job("j", 20, time.Minute))
	s.sleep(env, 2*time.Second)
	return session
}

// startShortJob submits a job of two seconds that waits only one second for results, and lets its load run for one.
func (s *Stage) startShortJob(env core.Env, c *client.Client) *client.Session {
	spec := s.job("j", 20, 2*time.Second)
	spec.ResultWait = time.Second
	session := s.mustSubmit(env, c, spec)
	s.awaitLoad(env, c, session.Job())
	s.sleep(env, time.Second)
	return session
}

// awaitLoad waits until a job's load has started, or the gate has forgotten the job.
func (s *Stage) awaitLoad(env core.Env, c *client.Client, job string) {
	for {
		status, err := c.Status(env.Context(), job)
		if err == nil && status.State >= protocol.JobRunning || errors.Is(err, rpc.NotFound) {
			return
		}
		s.sleep(env, 50*time.Millisecond)
	}
}

// mustRunNext runs a job on all cores of the cluster, to check that a cancelled job no longer holds any.
func (s *Stage) mustRunNext(env core.Env, c *client.Client) {
	next := s.job("next", 20, time.Second)
	next.Workflows[0].Cores = s.Shape.Cores * uint32(s.Shape.Workers)
	s.mustComplete(env, c, []protocol.JobSpec{next})
	s.waitForRemoval(env)
}

func cancelWithoutLedger() *Scenario {
	shape := onSlowDisk(withStandbys(1, 2))
	shape.Gate = longMemory
	shape.Manager = fourSecondsWithoutGate
	return &Scenario{
		ID: "cancel-without-ledger", Family: restartFamily, InWorld: true,
		Line: "a job is cancelled while its gate cannot write, and a manager registers only then: " +
			"the load stops, the job ends CANCELLED, and its cores are free",
		Shape: shape,
		Invariants: []string{
			invariant.OneOutcome, invariant.NoStrayLoad, invariant.Capacity, invariant.TerminalState,
			invariant.NoResidue,
		},
		Sometimes: []string{
			"a job was CANCELLED", "a job was COMPLETED", "load was stopped before the ledger had it",
			"a manager adopted a job",
		},
		Body: cancelledWithoutLedger,
	}
}

func gatesWithoutLedgerUnderCancel() *Scenario {
	shape := threeGates(1)
	shape.Standbys = 1
	shape.Manager = fourSecondsWithoutGate
	return &Scenario{
		ID: "gates-without-ledger-under-cancel", Family: severalGatesFamily, InWorld: true,
		Line: "a job is cancelled while the gates' ledger does not respond, and a manager registers only then: " +
			"the load stops, and its cores are free",
		Shape: shape,
		Invariants: []string{
			invariant.SingleOwner, invariant.NoStrayLoad, invariant.Capacity, invariant.TerminalState,
		},
		Sometimes: []string{
			"a job was CANCELLED", "a job was COMPLETED", "a restarted gate continued a job", "a manager adopted a job",
		},
		Body: cancelledWithoutLedger,
	}
}

func gatesForgetCancel() *Scenario {
	shape := threeGates(2)
	shape.Gate = func(c *gate.Config) {
		shortLease(c)
		c.Lease = 6 * time.Second // the gate leads for a while after its ledger has failed
	}
	shape.Manager = func(_ *Stage, _ int, c *manager.Config) { c.Retention = 30 * time.Second }
	return &Scenario{
		ID: "gates-forget-a-cancel", Family: severalGatesFamily, InWorld: true,
		Line: "a job is cancelled while the gates' ledger does not respond, and nobody repeats the request: " +
			"the next gate ends the job as CANCELLED, if its load was stopped",
		Shape: shape,
		Invariants: []string{
			invariant.SingleOwner, invariant.NoStrayLoad, invariant.Capacity, invariant.TerminalState,
		},
		Sometimes: []string{
			"a job was CANCELLED", "load was stopped before the ledger had it", "a restarted gate continued a job",
		},
		Body: func(s *Stage) {
			s.Client(0, func(env core.Env, c *client.Client) {
				session := s.mustSubmit(env, c, s.job("j", 20, 15*time.Second))
				s.awaitLoad(env, c, session.Job())
				s.disturb(env, func() {
					s.failLedger(env, check.Draw(s.Run, "the ledger fails for", 8*time.Second, 4*time.Second,
						12*time.Second))
				}, func() {
					s.sleep(env, check.Draw(s.Run, "the cancel comes after", 2*time.Second, time.Second, 4*time.Second))
					ctx, stop := env.WithTimeout(env.Context(), 500*time.Millisecond)
					defer stop()
					_, _ = s.audit.Cancelled(session.Job(), func() (protocol.Cancelling, error) {
						return s.audit.Model.Cancel(ctx, c, session.Job(), "by the script")
					})
				})
				result, ok := s.await(env, session, longEnough)
				if ok && result.State != protocol.JobCancelled && result.State != protocol.JobCompleted {
					s.Run.Unreachable("a cancelled job ended otherwise", "%v: %s", result.State, result.Message)
				}
				s.waitForRemoval(env)
			})
		},
	}
}

// cancelledWithoutLedger cancels a job around a failure of the ledger, while the manager that leads is restarted.
func cancelledWithoutLedger(s *Stage) {
	s.Client(0, func(env core.Env, c *client.Client) {
		session := s.startLongJob(env, c)
		accepted := false
		s.disturb(env, func() {
			s.failLedger(env, check.Draw(s.Run, "the ledger fails for",
				4*time.Second, time.Second, 9*time.Second))
		}, func() {
			s.crashFor(env, topo.Manager(0), check.Draw(s.Run, "the manager is down for",
				500*time.Millisecond, 0, 2*time.Second, 7*time.Second))
		}, func() {
			s.sleep(env, check.Draw(s.Run, "the cancel comes after", 200*time.Millisecond, 0, time.Second,
				3*time.Second))
			accepted = s.cancelUntilAnswered(env, c, session.Job())
		})
		result, ok := s.await(env, session, longEnough)
		if ok && accepted && result.State != protocol.JobCancelled {
			s.Run.Unreachable("a cancelled job ended otherwise", "%v: %s", result.State, result.Message)
		}
		s.mustRunNext(env, c)
	})
}

func cancelHandedOver() *Scenario {
	shape := onSlowDisk(withStandbys(1, 2))
	shape.Gate = longMemory
	shape.Manager = fourSecondsWithoutGate
	return &Scenario{
		ID: "cancel-handed-over", Family: restartFamily, InWorld: true,
		Line: "a job is cancelled, its gate restarts, and managers are replaced while the gate hands the job " +
			"over: the load stops, and its cores are free",
		Shape: shape,
		Invariants: []string{
			invariant.OneOutcome, invariant.NoStrayLoad, invariant.Capacity, invariant.TerminalState,
			invariant.NoResidue,
		},
		Sometimes: []string{
			"a job was CANCELLED", "a job was COMPLETED", "a restarted gate continued a job", "a manager took over",
			"a manager adopted a job",
		},
		Body: func(s *Stage) {
			s.Client(0, func(env core.Env, c *client.Client) {
				session := s.startLongJob(env, c)
				const ms = time.Millisecond
				s.disturb(env, func() {
					s.sleep(env, check.Draw(s.Run, "the gate crashes after", 20*ms, 0, ms, 5*ms, 100*ms))
					s.crashFor(env, topo.Gate, check.Draw(s.Run, "the gate is down for", 100*ms, 0, time.Second))
				}, func() {
					s.sleep(env, check.Draw(s.Run, "the first manager crashes after",
						100*ms, 0, 20*ms, 120*ms, time.Second))
					s.crashFor(env, topo.Manager(0), check.Draw(s.Run, "the first manager is down for",
						0, 20*ms, time.Second, 7*time.Second))
				}, func() {
					s.sleep(env, check.Draw(s.Run, "the second manager crashes after",
						time.Second, 4*time.Second, 5*time.Second, 6*time.Second))
					s.crashFor(env, topo.Standby(0, 0), check.Draw(s.Run, "the second manager is down for",
						0, 20*ms, time.Second))
				}, func() { s.cancelUntilAnswered(env, c, session.Job()) })
				s.await(env, session, longEnough)
				s.mustRunNext(env, c)
			})
		},
	}
}

func revisionWithoutLedger() *Scenario {
	return &Scenario{
		ID: "revision-without-ledger", Family: restartFamily, InWorld: true,
		Line: "the measurements of a datacenter arrive after the end of the job, while its gate cannot write " +
			"or crashes: the client learns the revised result",
		Shape: onSlowDisk(Shape{
			Datacenters: 2, Workers: 2, Clients: 1, Cores: 2, Gate: longMemory, Worker: patientWorker,
			Manager: func(_ *Stage, _ int, c *manager.Config) { c.Retention = 30 * time.Second },
		}),
		Invariants: []string{
			invariant.AggregateOnce, invariant.Conservation, invariant.Once, invariant.TerminalState,
			invariant.ClientOrder,
		},
		Sometimes: []string{
			"a job was PARTIAL", "a result was revised", "a result came after the end", "a restarted gate had a result",
		},
		Body: func(s *Stage) {
			s.Client(0, func(env core.Env, c *client.Client) {
				session := s.startShortJob(env, c)
				s.disturb(env, func() {
					s.World.Partition([]string{topo.Gate}, []string{topo.Manager(1)})
					s.await(env, session, longEnough)
					s.World.Heal()
					s.failLedger(env, check.Draw(s.Run, "the ledger fails for", 2*time.Second, 500*time.Millisecond,
						5*time.Second))
				}, func() {
					after := check.Draw(s.Run, "the gate crashes after", 0, 4*time.Second, 5*time.Second, 6*time.Second)
					if after > 0 {
						s.sleep(env, after)
						s.crashFor(env, topo.Gate, 100*time.Millisecond)
					}
				})
				s.sleep(env, 12*time.Second)
				if final := session.Books().Final; final == nil || final.Revision < 2 || !final.Books.Balanced() {
					s.Run.Unreachable("a late result was lost", "the client has %+v", final)
				}
				s.waitForRemoval(env)
			})
		},
	}
}
