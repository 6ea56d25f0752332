package scenarios

import (
	"errors"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/ledger/memory"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
)

// Stage is where a scenario's body runs: a booting cluster on some host. The body starts the workload and
// returns; the host then runs everything until the workload has ended.
type Stage struct {
	Run   *check.Run
	Shape Shape
	Host  Host
	World *sim.World // nil over TCP; what only a simulation can do is skipped then
	Truth *Truth
	disk  memory.Disk // of the gate, if Shape.Disk is set

	ledger  memory.Server // of several gates
	leaders leaders

	mu             sync.Mutex //simvet:allow leaf lock: nothing waits or yields under it
	witnesses      []*witness
	plans          orderedMap[workflowKey, load.Plan] // of the workflows of the witnesses' jobs
	policies       map[string]protocol.LostPolicy     // of the same jobs
	undisturbed    []string                           // jobs whose workers and managers run on, see expectMeasured
	silence        time.Duration                      // maximum of dead + grace over the workers
	kept           time.Duration                      // maximum retention of the workers
	gateTimeout    time.Duration                      // maximum of the managers with standbys
	reads          *wholeSnapshots
	registry       *jobRegistry
	submissions    submissions
	changes        asChanged
	pressures      orderedMap[string, reading] // by datacenter
	maxNoticeDelay time.Duration               // maximum time after the last fault until every node is informed
	lives          *liveness
	order          *clientOrder
	roles          map[string]role // by node, the latest; for tests that inspect them
	disturbed      time.Duration   // until when nodes are down or unreachable for reasons other than injected faults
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

func newStage(r *check.Run, shape Shape, host Host) *Stage {
	if shape.Cores == 0 {
		shape.Cores = 2
	}
	return &Stage{
		Run: r, Shape: shape, Host: host, Truth: newTruth(), policies: map[string]protocol.LostPolicy{},
		roles: map[string]role{}, maxNoticeDelay: defaultNoticeDelay,
	}
}

// simulated is a Host in a World.
type simulated struct {
	world        *sim.World
	certificates bool
}

func (h simulated) Boot(name string, boot func(core.Env)) {
	if node := h.world.AddNode(name, boot); h.certificates {
		roles := map[byte]string{'c': "client", 'g': "gate", 'm': "manager", 'w': "worker"}
		node.SetIdentity(name, roles[name[0]])
	}
}

func (h simulated) Workload(node, name string, f func(core.Env)) {
	h.world.Workload(h.world.Node(node), name, f)
}

func (h simulated) Address(name string) string { return name + ":7400" }

// Client boots a client's node and runs script on it, as workload.
func (s *Stage) Client(i int, script func(env core.Env, c *client.Client)) {
	name := clientName(i)
	s.Host.Boot(name, func(core.Env) {})
	s.Host.Workload(name, "script", func(env core.Env) {
		c, err := s.newClient(env, name, i)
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

// job returns a specification over all datacenters, with rate arrivals a second for duration.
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
		spec.Datacenters = append(spec.Datacenters, datacenterName(dc))
	}
	return spec
}

// tookRareBranch reports whether nodes take a rare branch in this run.
func (s *Stage) tookRareBranch(point string) bool {
	return s.World != nil && slices.Contains(s.World.RareBranches(), sim.RareBranch{Point: point, Taken: true})
}

// submit submits a job, and follows it as a witness. The key is the job's name, so that each script's jobs have
// their own keys.
func (s *Stage) submit(env core.Env, c *client.Client, spec protocol.JobSpec) (*client.Session, error) {
	job, err := s.register(env, c, spec)
	if err != nil {
		return nil, err
	}
	session := c.Follow(job)
	s.witness(session, spec)
	return session, nil
}

// attach lets a client that does not follow the job yet receive its pushes after a number.
func (s *Stage) attach(c *client.Client, job string, after uint64) *client.Session {
	if after > 0 {
		s.Run.Reached("a session began in the middle")
	}
	s.order.resumes[job] = after
	return c.Attach(job, after)
}

// await returns the result of a job, which must arrive within bound.
func (s *Stage) await(env core.Env, session *client.Session, bound time.Duration) (protocol.JobResult, bool) {
	ctx, cancel := env.WithTimeout(env.Context(), bound)
	defer cancel()
	result, err := session.Wait(ctx)
	if errors.Is(err, client.ErrNotFinished) && s.Truth.ended(session.Job()) {
		return result, false // disconnected for longer than the gate keeps an ended job
	}
	if errors.Is(err, client.ErrGateGone) {
		return result, false // the liveness invariant checks that the gate was really gone
	}
	if err != nil {
		s.Run.Errorf("no result of job %s within %v: %v", session.Job(), bound, err)
	}
	return result, err == nil
}

// waitForRemoval waits until the cluster must have removed all that it keeps of ended jobs.
func (s *Stage) waitForRemoval(env core.Env) { s.sleep(env, retention+6*time.Second) }

// recordRole records the role that a node runs now.
func (s *Stage) recordRole(node string, r role) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.roles[node] = r
}

func number(i int) string { return strconv.Itoa(i + 1) }
