package scenarios

import (
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/incident"
	"github.com/windtunnel/windtunnel/core/ledger/memory"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/internal/loadtest/incidents"
	"github.com/windtunnel/windtunnel/internal/loadtest/outcome"
	"github.com/windtunnel/windtunnel/sim/simtest"
)

// outage is something that happens to a job in a cluster with the default timeouts. The job's incident record lists
// what has happened, and FromIncident turns that record into a scenario. An outage shares no code with such scenarios,
// so it tests them as independently as a real outage would.
type outage struct {
	row, name string        // row is the outage's row in the table of docs/operating/outages.md, if any
	shape     Shape         // by default, one datacenter with two workers
	load      time.Duration // how long the job's load lasts
	cores     uint32        // the job's cores; 0: as many as workers
	blocked   time.Duration // how long an earlier job with the same target keeps the job in the queue
	happen    func(a actor) // begins 5 s after the job was accepted
	asks      bool          // the record is from `status --incident` right afterwards, and not from the result

	outcome string  // the expected outcome of the job
	events  []dated // all events that the record must have
}

// dated is an event with its times in seconds since the job was accepted. They may be off by a heartbeat or two.
type dated struct {
	kind        incident.Kind
	from, until float64
}

const ongoing = -1

// actor does what an operator or an accident does.
type actor struct {
	stage  *Stage
	env    core.Env
	client *client.Client
	id     string // the job's ID
}

func (a actor) wait(seconds float64) {
	a.stage.sleep(a.env, time.Duration(seconds*float64(time.Second)))
}

func (a actor) kill(nodes ...string) {
	for _, node := range nodes {
		a.stage.World.Node(node).Crash()
	}
}

func (a actor) killFor(seconds float64, nodes ...string) {
	a.kill(nodes...)
	a.wait(seconds)
	for _, node := range nodes {
		a.stage.World.Node(node).Restart()
	}
}

func (a actor) pauseFor(seconds float64, node string) {
	a.stage.World.Node(node).Pause()
	a.wait(seconds)
	a.stage.World.Node(node).Resume()
}

// terminate sends SIGTERM, and waits until the process has ended.
func (a actor) terminate(name string) {
	node := a.stage.World.Node(name)
	node.Stop()
	for node.HasTasks() {
		a.wait(0.1)
	}
	node.Crash()
}

func (a actor) failLedgerFor(seconds time.Duration) { a.stage.failLedger(a.env, seconds*time.Second) }

const (
	allCounted       = "COMPLETED, all requests accounted for"
	continuedExactly = "COMPLETED with a successor, all requests accounted for"
	continued        = "COMPLETED with a successor, some requests unaccounted for"
	partial          = "PARTIAL, some requests unaccounted for"
	stillQueued      = "still in the queue, before any load"
)

func withLedgerFile() Shape { return Shape{Disk: &memory.Faults{Latency: 5 * time.Millisecond}} }

func workerOutages() []outage {
	const s = time.Second
	const killed, stalls = "a worker is killed or cut off", "a worker stalls for up to 13 s"
	return []outage{{
		row: killed, name: "killed", load: 26 * s, happen: func(a actor) { a.kill("w-a1") },
		outcome: continued, events: []dated{{incident.WorkerLost, 5, 21}, {incident.SuccessorOpened, 21, 21}},
	}, {
		row: killed, name: "cut off", load: 30 * s,
		happen: func(a actor) {
			a.stage.World.Partition([]string{"w-a1"}, []string{"m-a"})
			a.wait(20)
			a.stage.World.Heal()
		},
		outcome: continuedExactly,
		events: []dated{
			{incident.WorkerLost, 5, 21}, {incident.SuccessorOpened, 21, 21}, {incident.WorkerReturned, 25, 25},
		},
	}, {
		row: stalls, name: "stalled", load: 18 * s, happen: func(a actor) { a.pauseFor(8, "w-a2") },
		outcome: allCounted, events: []dated{{incident.WorkerSilent, 5, 13}},
	}, {
		row: "a worker gets SIGTERM", name: "terminated", load: 26 * s, happen: func(a actor) { a.terminate("w-a1") },
		outcome: continuedExactly, events: []dated{{incident.WorkerLeft, 5, 20}, {incident.SuccessorOpened, 20, 20}},
	}, {
		row: "all workers of a datacenter", name: "one of them is idle", shape: Shape{Datacenters: 2}, load: 26 * s,
		cores: 1, happen: func(a actor) { a.kill("w-b1", "w-b2") },
		outcome: partial,
		events: []dated{
			{incident.WorkerLost, 5, 21}, {incident.IdleLost, 5, 21}, {incident.NoWorkers, 5, ongoing},
		},
	}, {
		row: "all workers of a datacenter", name: "more than a run has", shape: Shape{Datacenters: 2, Workers: 5},
		load: 24 * s, cores: 1, happen: func(a actor) { a.kill("w-b1", "w-b2", "w-b3", "w-b4", "w-b5") },
		outcome: partial,
		events: append(slices.Repeat([]dated{{incident.IdleLost, 5, 21}}, 4),
			dated{incident.WorkerLost, 5, 21}, dated{incident.NoWorkers, 5, ongoing}),
	}}
}

func managerOutages() []outage {
	const s = time.Second
	const replaced = "a manager restarts, or a standby takes over"
	return []outage{{
		row: replaced, name: "restart", load: 14 * s, happen: func(a actor) { a.killFor(2, "m-a") },
		outcome: allCounted, events: []dated{{incident.ManagerRestarted, 5, 7}},
	}, {
		row: replaced, name: "standby", shape: Shape{Standbys: 1}, load: 16 * s,
		happen:  func(a actor) { a.kill("m-a") },
		outcome: allCounted, events: []dated{{incident.ManagerReplaced, 5, 11}},
	}, {
		row: "the only manager, for good", name: "of one datacenter of two", shape: Shape{Datacenters: 2, Workers: 1},
		load: 22 * s, happen: func(a actor) { a.kill("m-b") },
		outcome: partial, events: []dated{{incident.ManagerSilent, 5, ongoing}},
	}, {
		row: "the only manager, for good", name: "of the only datacenter", load: 22 * s,
		happen:  func(a actor) { a.kill("m-a") },
		outcome: "TIMEOUT, some requests unaccounted for", events: []dated{{incident.ManagerSilent, 5, ongoing}},
	}, {
		row: "the only manager gets SIGTERM, and does not return", name: "during a long job", load: 40 * s,
		shape: Shape{Datacenters: 2, Workers: 1}, happen: func(a actor) { a.terminate("m-b") },
		outcome: partial, events: []dated{{incident.ManagerStopped, 5, ongoing}, {incident.ManagerSilent, 20, ongoing}},
	}}
}

func gateOutages() []outage {
	const s = time.Second
	const brief = "the gate stalls or restarts with a ledger, within 24 s"
	const long = "no gate for 30 s, or etcd has no majority"
	const gone, stopped = "the gate is gone, or restarts without a ledger", "the gate gets SIGTERM"
	resumed := []dated{{incident.WorkerCutOff, 36, 45}, {incident.SuccessorOpened, 45, 45}}
	return []outage{{
		row: brief, name: "stall", load: 20 * s, happen: func(a actor) { a.pauseFor(12, "g1") },
		outcome: allCounted, events: []dated{{incident.GateStalled, 5, 17}},
	}, {
		row: brief, name: "restart", shape: withLedgerFile(), load: 14 * s,
		happen:  func(a actor) { a.killFor(2, "g1") },
		outcome: allCounted, events: []dated{{incident.GateReplaced, 5, 7}},
	}, {
		row: long, name: "one gate", shape: withLedgerFile(), load: 55 * s, cores: 1,
		happen:  func(a actor) { a.killFor(39, "g1") },
		outcome: continuedExactly, events: append([]dated{{incident.GateReplaced, 5, 44}}, resumed...),
	}, {
		row: long, name: "both gates", shape: Shape{Gates: 2}, load: 55 * s, cores: 1,
		happen:  func(a actor) { a.killFor(39, "g1", "g2") },
		outcome: continuedExactly, events: append([]dated{{incident.GateReplaced, 5, 44}}, resumed...),
	}, {
		row: long, name: "etcd", shape: Shape{Gates: 2}, load: 60 * s, cores: 1,
		happen:  func(a actor) { a.failLedgerFor(45) },
		outcome: continuedExactly,
		events: []dated{
			{incident.LedgerFailed, 5, 50}, {incident.GateReplaced, 12, 50}, {incident.WorkerCutOff, 43, 51},
			{incident.SuccessorOpened, 51, 51},
		},
	}, {
		row: gone, name: "gone", load: 20 * s, happen: func(a actor) { a.kill("g1") },
		outcome: "still RUNNING", events: []dated{{incident.GateLost, 5, ongoing}},
	}, {
		row: gone, name: "restart", load: 20 * s, happen: func(a actor) { a.killFor(0.2, "g1") },
		outcome: "still RUNNING", events: []dated{{incident.GateLost, 5, 5.2}},
	}, {
		row: stopped, name: "without a ledger", load: 30 * s, happen: func(a actor) { a.terminate("g1") },
		outcome: "CANCELLED, all requests accounted for", events: []dated{{incident.GateStopped, 5, 20}},
	}, {
		row: stopped, name: "with a ledger", shape: withLedgerFile(), load: 14 * s,
		happen: func(a actor) {
			a.terminate("g1")
			a.killFor(2, "g1")
		},
		outcome: allCounted, events: []dated{{incident.GateStopped, 5, 5}, {incident.GateReplaced, 5, 7}},
	}}
}

// otherOutages returns the outages that the manual's table "When something fails" does not list.
func otherOutages() []outage {
	const s = time.Second
	return []outage{{
		name: "a job hangs in the queue", load: 5 * s, blocked: 12 * s, happen: func(a actor) { a.wait(3) }, asks: true,
		outcome: stillQueued, events: []dated{{incident.Queued, 0, ongoing}},
	}, {
		name: "a gate restarts while a job waits", shape: withLedgerFile(), load: 5 * s, blocked: 30 * s,
		happen: func(a actor) {
			a.wait(15)
			a.killFor(0.2, "g1")
		},
		outcome: allCounted, events: []dated{{incident.Queued, 0, 31}, {incident.GateReplaced, 20, 20.2}},
	}, {
		name: "a gate restarts while its only job waits for cores", shape: withLedgerFile(), load: 5 * s, cores: 9,
		happen: func(a actor) {
			a.wait(10)
			a.killFor(0.2, "g1")
		},
		outcome: "TIMEOUT in the queue, before any load",
		events:  []dated{{incident.QueuedForCores, 0, ongoing}, {incident.GateReplaced, 15, 15.2}},
	}, {
		name: "a job is cancelled while etcd hangs", shape: Shape{Gates: 2}, load: 30 * s,
		happen: func(a actor) {
			a.env.Go("cancel", func() {
				a.wait(1)
				_, _ = a.stage.audit.Cancel(a.env, a.client, a.id, "by the test") // it is not stored
			})
			a.failLedgerFor(15)
		},
		outcome: "CANCELLED, all requests accounted for",
		events: []dated{
			{incident.LedgerFailed, 5, 20}, {incident.Cancelled, 6, 6}, {incident.GateReplaced, 12, 20},
		},
	}, {
		name: "the disk is full", shape: withLedgerFile(), load: 14 * s, happen: func(a actor) { a.failLedgerFor(5) },
		outcome: allCounted, events: []dated{{incident.LedgerFailed, 5, 10}},
	}, {
		name: "a manager stalls", load: 16 * s, happen: func(a actor) { a.pauseFor(7, "m-a") },
		outcome: allCounted, events: []dated{{incident.ManagerSilent, 5, 12}},
	}}
}

func documentedOutages() []outage {
	return slices.Concat(workerOutages(), managerOutages(), gateOutages())
}

func TestEachRowOfTheManualsFailureTableHasATestedOutage(t *testing.T) {
	page, err := os.ReadFile("../docs/operating/outages.md")
	require.NoError(t, err)
	_, section, found := strings.Cut(string(page), "\n## When something fails\n")
	require.True(t, found)
	section, _, _ = strings.Cut(section, "\n#")
	var rows, tested []string
	for line := range strings.Lines(section) {
		if strings.HasPrefix(line, "|") {
			rows = append(rows, strings.TrimSpace(strings.Split(line, "|")[1]))
		}
	}
	for _, o := range documentedOutages() {
		tested = append(tested, o.row)
	}
	require.ElementsMatch(t, rows[2:], slices.Compact(tested), "each row needs an outage in this file")
}

// The record of an outage says what has happened and when. Some run of the scenario that is made from the record has
// the same outcome.
func TestAnOutageIsRecordedAndReproduced(t *testing.T) {
	need.Long(t)
	for _, o := range append(documentedOutages(), otherOutages()...) {
		t.Run(strings.TrimPrefix(o.row+": "+o.name, ": "), func(t *testing.T) {
			in, err := incidents.Parse("the file", o.record(t))
			require.NoError(t, err)
			t.Log(in.Describe())
			require.Equal(t, o.outcome, in.Outcome().String())
			requireEvents(t, o.events, in.Record.Events)

			scenario, err := FromIncident("the file", in.Encode())
			require.NoError(t, err)
			// Probed: -1 turns off the check for real timers and stray goroutines, and TwinEvery: -1 the check for
			// determinism. Up to Further additional runs try to reach the state in Sometimes.
			report := simtest.CheckWith(t, simtest.Options{
				Probed: -1,
				Seeds:  need.AtFull(2, 50), Further: 10, TwinEvery: -1, Sometimes: []string{"outcome: " + o.outcome},
			}, scenario.Play)
			reached := map[string]int{}
			for _, state := range report.Reached {
				reached[state.Name] = int(state.Times)
			}
			t.Log(in.Compare(report.Runs, reached))
		})
	}
}

func requireEvents(t *testing.T, want []dated, events []incident.Event) {
	near := func(seconds float64, at incident.Millis) bool {
		return (at.Duration() - time.Duration(seconds*float64(time.Second))).Abs() <= 2*time.Second
	}
	events = slices.Clone(events)
	for _, w := range want {
		i := slices.IndexFunc(events, func(e incident.Event) bool {
			return e.Kind == w.kind && near(w.from, e.From) && e.Ongoing == (w.until == ongoing) &&
				(e.Ongoing || near(w.until, e.Until))
		})
		require.GreaterOrEqual(t, i, 0, "the record lacks %v", w)
		events = slices.Delete(events, i, i+1)
	}
	require.Empty(t, events, "the record has unexpected events")
}

// record runs the outage, and returns the file that its user would pass to `sim --incident`.
func (o outage) record(t *testing.T) (file []byte) {
	o.shape.Datacenters, o.shape.Clients = max(o.shape.Datacenters, 1), 1
	if o.shape.Workers == 0 {
		o.shape.Workers = 2
	}
	scenario := &Scenario{
		ID: "outage", Shape: o.shape, InWorld: true, Usual: true,
		Vary: func(s *Stage) { s.setRetention(2 * time.Minute) },
		Body: func(s *Stage) {
			s.Client(0, func(env core.Env, c *client.Client) {
				var err error
				file, err = o.play(actor{stage: s, env: env, client: c})
				require.NoError(s.Run, err)
			})
		},
	}
	simtest.CheckWith(t, simtest.Options{Scenario: "outage", Seeds: 1, TwinEvery: -1, Probed: -1}, scenario.Play)
	return file
}

func (o outage) play(a actor) (file []byte, err error) {
	job := func(name string, load time.Duration) protocol.JobSpec {
		spec := a.stage.job(name, 4, load)
		spec.ShareTarget, spec.Windows, spec.Deadline = false, stats.DefaultConfig(), load+30*time.Second
		spec.Windows.Size = 500 * time.Millisecond
		return spec
	}
	a.wait(3) // until every node has found the leader
	if o.blocked > 0 {
		defer a.stage.await(a.env, a.stage.mustSubmit(a.env, a.client, job("first", o.blocked)), maxJobWait)
	}
	spec := job("job", o.load)
	if o.cores > 0 {
		spec.Workflows[0].Cores = o.cores
	}
	session := a.stage.mustSubmit(a.env, a.client, spec)
	a.id = session.Job()
	a.wait(5)
	a.stage.runFaults(a.env, func() { o.happen(a) })
	if o.asks {
		status, err := a.client.StatusWithIncident(a.env.Context(), a.id)
		require.NoError(a.stage.Run, err)
		defer a.stage.await(a.env, session, maxJobWait)
		return outcome.IncidentJSON(status)
	}
	result, _ := session.Wait(a.env.Context()) // without a gate, it is the result so far
	return (&outcome.Ending{Result: &result, Status: session.Books().Status}).JSON()
}
