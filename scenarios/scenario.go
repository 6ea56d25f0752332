package scenarios

import (
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/gate"
	"github.com/windtunnel/windtunnel/core/ledger/memory"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/manager"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/core/worker"
	"github.com/windtunnel/windtunnel/scenarios/internal/harness"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
)

// Scenario is a situation in which something may go wrong, and what must hold in it.
type Scenario struct {
	ID      string // used in test names and failure files
	Family  string // the group of related scenarios to which it belongs
	Line    string // a description in one line
	Shape   Shape
	Faults  []sim.FaultKind // the kinds that are injected; a scenario without faults also runs over TCP
	InWorld bool            // the scenario needs a World, for example for an engine that never returns
	// Usual makes the nodes keep their usual constants: runs take no rare branches or, in a generated scenario, take
	// them seldom.
	Usual bool
	// FaultsFrom and FaultsUntil limit when faults are injected; if both are zero, from 1 s to 20 s.
	FaultsFrom, FaultsUntil time.Duration
	Aim                     func(f *sim.Faults) // narrows the targets of faults
	Vary                    func(s *Stage)      // draws what differs between runs, before any node boots
	Invariants              []string            // the invariants that the scenario targets; all are always on
	Sometimes               []string            // coverage states that a suite must reach in this scenario
	Body                    func(s *Stage)      // starts the workload, after the nodes have booted
	// DataRaces makes Play look for data races (sim.Config.DataRaces). It is false for all scenarios of the catalog.
	DataRaces bool

	needsRealisticNetwork bool // the scenario cannot run without a realistic network
	allFaultKinds         bool // every run enables all kinds of Faults; otherwise each is enabled in half the runs
	watchesValues         bool // a quarter of the runs check that published values do not change, which is slow
	splitsAdoptions       bool // in half of the runs, the gate hands a job to a new manager in several messages
	// ignoresRules turns off core.Rules, which would fail the run before the scenario's symptom shows.
	ignoresRules bool
	needsDetails savings // the costly details, such as short windows, that its bugs need and no run may leave out
	omittable    savings // the details that most runs leave out to save time; none for a scenario outside the catalog
}

// Shape describes a cluster: the number of nodes of each role, the behavior of their target, and constants that
// differ from the defaults.
type Shape struct {
	Datacenters int
	Workers     int // in each datacenter
	Clients     int
	Standbys    int    // further managers of each datacenter
	Cores       uint32 // of each worker; 0 means 2
	Script      load.Script
	Engines     []Engine // additional engines that a job may choose
	// Disk gives the gate a ledger, on a disk with these faults. If it is nil, jobs end with the gate.
	Disk *memory.Faults
	// Certificates gives every node a certificate with its name and its role. Then a job belongs to its client.
	Certificates bool
	// Gates is the number of gates that share a ledger, "g1" and so on; 0: one gate without peers.
	Gates int
	// folders, unless they are zero, give each gate a disk for results.
	folders harness.GateFolders
	// lastRelease names a manager or a worker that registers like a node of the last release; it may be empty.
	lastRelease string
	// newArchive, unless it is nil, gives each process of a gate an archive that needs no disk.
	newArchive func(core.Env) gate.Archive

	// These functions, if they are set, change the configuration of each node of their role.
	Gate    func(c *gate.Config)
	Manager func(s *Stage, datacenter int, c *manager.Config)
	Worker  func(s *Stage, c *worker.Config)
	Client  func(c *client.Config)
}

// Engine is an additional engine of every worker, and the name by which a job chooses it.
type Engine struct {
	Name   string
	Script load.Script
}

// Play runs the scenario in a new World, as campaigns do: the cluster, whose nodes take rare branches, the
// workload, the faults and every invariant. Then the faults stop, the cluster must settle, and a new job must complete.
func (sc *Scenario) Play(r *check.Run) {
	config := sim.Config{Network: sim.NetworkConfig{Describe: rpc.Describe}, Rare: sc.ID}
	config.WorkloadBound = 2 * seconds(wide) // A user may wait for a deadline, which is at most wide seconds.
	// The model that predicts the result of a generated scenario requires less of a run with rare branches, so these
	// scenarios take them less often.
	isGenerated := sc.Family == generatedFamily
	if sc.Usual && !(isGenerated && check.Draw(r, "rare branches may be taken", false, false, false, true)) {
		config.Rare = ""
	}
	config.CheckPublished = sc.watchesValues && check.Draw(r, "published values are checked", false, false, false, true)
	config.SpuriousWakeUps = isGenerated && check.Draw(r, "loops are woken for no reason", false, false, true)
	config.IgnoreRules = sc.ignoresRules || sc.DataRaces // The rules of the roles keep their state without locks.
	config.DataRaces, config.IgnoreDataRaces, config.IsTestCode = sc.DataRaces, !sc.DataRaces, isTestCode
	// The default choice is the simple network of released versions, so that their failure files replay unchanged.
	config.Network.Realistic = sc.needsRealisticNetwork ||
		check.Draw(r, "the network is realistic", append([]bool{false}, slices.Repeat([]bool{true}, 31)...)...)
	world := r.World(config)
	s := newSimulatedStage(r, sc, world)
	s.diskMayHang = isGenerated
	s.drawSavings(sc)
	s.endBySettling()
	sc.start(s)
	if len(sc.Faults) > 0 {
		if err := world.Inject(sc.faults(s)); err != nil {
			r.Fatalf("%s: %v", sc.ID, err)
		}
	}
	_ = world.Run() // the run records its failure
}

// isTestCode reports whether a file belongs to the scenarios, or to the ledger that stands in for a disk and for etcd.
func isTestCode(file string) bool {
	// This file starts a task that runs the product's client, not a test script.
	if file == "scenarios/internal/harness/client.go" {
		return false
	}
	return strings.HasPrefix(file, "scenarios/") || strings.HasPrefix(file, "core/ledger/memory/")
}

// PlayOn starts the scenario on a host that is not a World, and returns. The run is over when the workload has
// ended. No faults are injected.
func (sc *Scenario) PlayOn(r *check.Run, host Host) { sc.start(newStage(r, sc.Shape, host)) }

// OverTCP reports whether the scenario can run over TCP: it has no faults and needs nothing that only a World
// has.
func (sc *Scenario) OverTCP() bool { return len(sc.Faults) == 0 && !sc.InWorld }

// Weight returns the scenario's weight in a long search; see simtest.Scenario. A generated scenario draws its cluster,
// its jobs and its faults, so its runs keep differing long after they have reached all states. A search adds the number
// of rare states to the weight, and generated-messages has so many that small weights would not count.
func (sc *Scenario) Weight() int {
	const ofGenerated = 1000
	switch {
	case sc.ID == "generated-runs", sc.ID == "generated-job-files": // Most failures of the night are theirs.
		return 4 * ofGenerated
	case strings.HasPrefix(sc.ID, "generated"), sc.ID == "everything", sc.ID == "silent-drops":
		return ofGenerated
	}
	return 1
}

func (sc *Scenario) start(s *Stage) {
	if sc.Vary != nil {
		sc.Vary(s)
	}
	s.configure()
	s.cluster.SplitsAdoptions = sc.splitsAdoptions && check.Draw(s.Run, "adoptions come in parts", false, true)
	s.audit.Hold() // turns on all invariants
	s.cluster.Boot()
	sc.Body(s)
}

// faults returns the faults of the scenario. Crashes and stops target workers, unless Aim changes that.
func (sc *Scenario) faults(s *Stage) sim.Faults {
	workers := s.audit.Shape.WorkerNames()
	f := sim.Faults{
		Kinds: sc.Faults, StartAfter: sc.FaultsFrom, Until: sc.FaultsUntil,
		// Without its only kind of fault, a run would miss what the scenario is about.
		NoSwarm: sc.allFaultKinds || len(sc.Faults) == 1,
		Nodes: map[sim.FaultKind][]string{
			sim.FaultCrash: workers, sim.FaultCrashForGood: workers, sim.FaultStop: workers, sim.FaultVanish: workers,
		},
	}
	if f.Until == 0 {
		f.StartAfter, f.Until = time.Second, 20*time.Second
	}
	if sc.Aim != nil {
		sc.Aim(&f)
	}
	if s.aim != nil {
		s.aim(&f)
	}
	return f
}
