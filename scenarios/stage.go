package scenarios

import (
	"cmp"
	"errors"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/gate"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/manager"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/worker"
	"github.com/windtunnel/windtunnel/scenarios/internal/harness"
	"github.com/windtunnel/windtunnel/scenarios/internal/invariant"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
)

// Stage is where a scenario's body runs: a booting cluster on some host. The body starts the workload and
// returns; the host then runs everything until the workload has ended.
type Stage struct {
	Run     *check.Run
	Shape   Shape
	Host    Host
	World   *sim.World // nil over TCP, where the steps that need a simulation are skipped
	Truth   *Truth
	audit   *invariant.Audit
	cluster *harness.Cluster

	holds       map[sim.Link]int       // the number of active stalls of each link
	sharedJob   atomic.Pointer[string] // the id of a job that one client submits and others follow
	diskMayHang bool                   // a disk that fails may hang, and not only be full
	omitted     savings                // the routine work that this run leaves out, to save CPU time
	generated   *generatedRun          // set only in a generated scenario
	incident    *incidentRun           // set only in the scenario of an incident
	aim         func(f *sim.Faults)    // narrows the targets of faults, if the shape was drawn at random
	afterProbe  func(core.Env)         // runs at the very end, after the cluster was tested with a last job; may be nil
	user        *userRun               // set only in the scenarios that begin with a job file
}

// Host runs nodes: in a simulated World, or on this machine over TCP.
type Host interface {
	// Boot starts a node.
	Boot(name string, boot func(core.Env))
	// Workload starts a task on a booted node; the run waits for it to end.
	Workload(node, name string, f func(core.Env))
	// Address returns the address at which a node listens and others dial it.
	Address(name string) string
}

// Truth is what really reached the target, as hooks in the load engines recorded it: by stream, and by the worker
// process that sent it.
type Truth = invariant.Truth

// Executed is what one attempt really did.
type Executed = invariant.Executed

func newStage(r *check.Run, shape Shape, host Host) *Stage {
	shape.Cores = cmp.Or(shape.Cores, 2)
	audit := invariant.NewAudit(r)
	return &Stage{Run: r, Shape: shape, Host: host, Truth: audit.Truth, audit: audit, holds: map[sim.Link]int{}}
}

// newSimulatedStage returns the Stage of a scenario in a World.
func newSimulatedStage(r *check.Run, sc *Scenario, world *sim.World) *Stage {
	s := newStage(r, sc.Shape, nil)
	s.Host, s.World = harness.Simulated{World: world, Certificates: &s.Shape.Certificates}, world
	s.audit.FinerSteps = sc.DataRaces
	s.audit.Watch(world)
	s.audit.Model.Watch(world, sc.OverTCP(), s.audit.SettleTime)
	return s
}

// configure passes the Shape on to the audit, which holds the invariants, and to the cluster. The Shape must not change
// afterwards.
func (s *Stage) configure() {
	shape := &s.Shape
	s.audit.Shape = topo.Shape{
		Datacenters: shape.Datacenters, Workers: shape.Workers, Standbys: shape.Standbys, Gates: shape.Gates,
		Cores: shape.Cores, Disk: shape.Disk != nil, Certificates: shape.Certificates,
	}
	if shape.Gate != nil {
		shape.Gate((*gate.Config)(&s.audit.Gate))
	}
	s.audit.GatesHaveDisks = shape.folders != harness.GateFolders{}
	s.cluster = &harness.Cluster{
		Host: s.Host, World: s.World, Audit: s.audit, Disk: shape.Disk, Folders: shape.folders,
		NewArchive: shape.newArchive, LastRelease: shape.lastRelease,
		Engines: []harness.Engine{{Name: "scripted", Script: shape.Script}},
		Manager: func(dc int, c *manager.Config) {
			if shape.Manager != nil {
				shape.Manager(s, dc, c)
			}
			c.ExtraFill = s.zeroAfterFaults(c.ExtraFill)
		},
		Worker: func(c *worker.Config) {
			if shape.Worker != nil {
				shape.Worker(s, c)
			}
		},
		Client: func(c *client.Config) {
			if shape.Client != nil {
				shape.Client(c)
			}
		},
	}
	if s.user != nil {
		s.cluster.Service = s.user.plan.target
	}
	for _, e := range shape.Engines {
		s.cluster.Engines = append(s.cluster.Engines, harness.Engine(e))
	}
}

// Invariants returns a new set of all invariants, for one run.
func Invariants(s *Stage) []check.Invariant { return s.audit.All() }

// Client boots a client's node and runs script on it, as workload.
func (s *Stage) Client(i int, script func(env core.Env, c *client.Client)) {
	name := topo.Client(i)
	s.Host.Boot(name, func(core.Env) {})
	s.Host.Workload(name, "script", func(env core.Env) {
		c, err := s.cluster.NewClient(env, name, i)
		if err != nil {
			s.Run.Fatalf("%s: %v", name, err)
		}
		s.waitForRegistration(env)
		script(env, c)
	})
}

// waitForRegistration waits for managers and workers to register, so that a job's first dispatch finds them.
func (s *Stage) waitForRegistration(env core.Env) { s.sleep(env, 500*time.Millisecond) }

// sleep waits for d. An error means that the node has stopped, which also ends the script.
func (s *Stage) sleep(env core.Env, d time.Duration) { _ = env.Sleep(env.Context(), d) }

// job returns the specification of a job over all datacenters, with rate arrivals a second for duration. Stage.lighten
// may lower the load, to save CPU time.
func (s *Stage) job(name string, rate uint64, duration time.Duration) protocol.JobSpec {
	spec := protocol.JobSpec{
		Name: name,
		Workflows: []protocol.WorkflowSpec{{
			Name: "wf", Engine: "scripted", Cores: uint32(s.Shape.Workers),
			Plan:   load.Plan{Rate: load.PerSecond(rate), Duration: duration},
			Target: load.Target{Method: "GET", URL: "http://target/", Timeout: 2 * time.Second},
		}},
		ShareTarget: true,
		Deadline:    duration + 20*time.Second,
		ResultWait:  10 * time.Second,
	}
	if s.Shape.Gates > 1 || s.Shape.Disk != nil {
		// A datacenter that is cut off may start 10 s after the others, and a result that was lost with a gate is sent
		// again only after two timeouts of 5 s.
		spec.ResultWait = 20 * time.Second
	}
	for dc := range s.Shape.Datacenters {
		spec.Datacenters = append(spec.Datacenters, topo.Datacenter(dc))
	}
	s.lighten(&spec)
	return spec
}

// submit submits a job, and follows it as a witness: a session whose totals the invariants compare with the truth. The
// idempotency key is the job's name, so that each script's jobs have their own keys.
func (s *Stage) submit(env core.Env, c *client.Client, spec protocol.JobSpec) (*client.Session, error) {
	job, err := s.audit.Register(env, c, spec)
	if err != nil {
		env.Log().Info("not submitted", "job", spec.Name, "error", err)
		return nil, err
	}
	session := c.Follow(job)
	s.audit.Witness(c, session, spec)
	return session, nil
}

// attach lets a client that does not follow the job yet receive the pushes whose numbers are above after.
func (s *Stage) attach(c *client.Client, job string, after uint64) *client.Session {
	if after > 0 {
		s.Run.Reached("a session began in the middle")
	}
	s.audit.ExpectResume(c, job, after)
	return c.Attach(job, after)
}

// hasResult is the key of a failure in which a client withholds a result that it has.
const hasResult = "result"

// await returns the result of a job, which must arrive within bound.
func (s *Stage) await(env core.Env, session *client.Session, bound time.Duration) (protocol.JobResult, bool) {
	ctx, cancel := env.WithTimeout(env.Context(), bound)
	defer cancel()
	result, err := session.Wait(ctx)
	switch {
	case err == nil:
	case ctx.Err() == nil && session.Books().Final != nil:
		s.Run.Unreachable(hasResult, "the result of job %s has arrived, and Wait returns the error: %v",
			session.Job(), err)
	case errors.Is(err, client.ErrNotFinished) && s.audit.Ended(session.Job()), errors.Is(err, client.ErrGateGone):
		// The invariant "liveness" checks that a fault has kept the client away for long enough to justify this.
	default:
		s.Run.Errorf("no result of job %s within %v: %v", session.Job(), bound, err)
	}
	return result, err == nil
}

// awaitCompleted waits for a job that must complete.
func (s *Stage) awaitCompleted(env core.Env, session *client.Session) {
	s.audit.ExpectCompleted(session.Job())
	s.await(env, session, maxJobWait)
}

// oneBased formats an index as a number that counts from 1.
func oneBased(i int) string { return strconv.Itoa(i + 1) }
