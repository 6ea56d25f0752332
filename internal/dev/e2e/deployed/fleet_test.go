package deployed

import (
	"fmt"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/sim/cluster"
)

// The programs of the nodes.
const (
	windtunnel      = "../../../../cmd/windtunnel"
	etcd            = "./testdata/etcd"
	workloadProgram = "./testdata/workload"
)

// The exit codes of a complete and of an incomplete result.
const (
	exitComplete   = exitcode.OK
	exitIncomplete = exitcode.Incomplete
)

// lenientThresholds is a part of a job file, with thresholds under which only lost load affects the exit code. Tests
// that pause a process need it, because that process sends and reports late.
const lenientThresholds = "thresholds: {send_lag_p99: 1m, not_started: 100%, unwindowed: 100%}\n"

// event is a fault or a restart that happens to some machines.
type event func(nodes ...*cluster.Node)

// each returns an event that applies do to each of its nodes.
func each(do func(*cluster.Node)) event {
	return func(nodes ...*cluster.Node) {
		for _, n := range nodes {
			do(n)
		}
	}
}

var (
	kill     = each((*cluster.Node).Kill)
	powerOff = each((*cluster.Node).PowerOff)
)

// restarted returns an event that ends nodes with end, and starts them again.
func restarted(end event) event {
	return func(nodes ...*cluster.Node) {
		end(nodes...)
		each(func(n *cluster.Node) { n.Wait(); n.Restart() })(nodes...)
	}
}

// fleet is a simulated deployment of gates, managers and workers, with a target for their load. Each node runs on a
// machine with the node's name.
type fleet struct {
	*cluster.Cluster
	t        *testing.T
	target   *target
	programs map[string]string // by command, such as "gate": another version of windtunnel to run for it
	nodes    map[string]*cluster.Node
	args     map[string][]string // arguments, by node
	gates    []string            // their addresses
	managers map[string][]string // their addresses, by datacenter
	clients  int                 // the number of clients that were started
	idle     []*cluster.Node     // machines that are free for the next client
}

func newFleet(t *testing.T) *fleet {
	c := cluster.New(t)
	c.UseRealisticNetwork()
	return &fleet{
		Cluster: c, t: t, target: newTarget(t), programs: map[string]string{},
		nodes: map[string]*cluster.Node{}, args: map[string][]string{}, managers: map[string][]string{},
	}
}

// machine returns the machine of a node, and adds it if it is new.
func (f *fleet) machine(name string) *cluster.Node {
	if f.nodes[name] == nil {
		f.nodes[name] = f.Add(name)
	}
	return f.nodes[name]
}

func (f *fleet) program(command string) string {
	if program := f.programs[command]; program != "" {
		return program
	}
	return windtunnel
}

func (f *fleet) start(name string, args ...string) {
	f.t.Helper()
	f.args[name] = args
	f.machine(name).Start(f.program(args[0]), args...)
}

// restart starts a node that has ended, with the version of windtunnel that f.programs now selects.
func (f *fleet) restart(name string) {
	f.t.Helper()
	f.start(name, f.args[name]...)
}

// shutDown sends SIGTERM to nodes at the same time, and waits until they have ended without an error.
func (f *fleet) shutDown(names ...string) {
	f.t.Helper()
	for _, name := range names {
		f.nodes[name].Signal(syscall.SIGTERM)
	}
	for _, name := range names {
		require.Zero(f.t, f.nodes[name].Wait(), "%s: %s", name, f.nodes[name].Output())
	}
}

func (f *fleet) startGate(name string, more ...string) {
	address := name + ":7400"
	f.gates = append(f.gates, address)
	f.start(name, append([]string{"gate", "--listen", address, "--insecure"}, more...)...)
}

func (f *fleet) startManager(dc, name string, more ...string) {
	address := name + ":7410"
	f.managers[dc] = append(f.managers[dc], address)
	f.start(name, append([]string{"manager", "--datacenter", dc, "--name", name, "--listen", address,
		"--insecure", "--gate", strings.Join(f.gates, ",")}, more...)...)
}

func (f *fleet) startWorker(dc, name string, more ...string) {
	f.start(name, append([]string{"worker", "--name", name, "--manager", strings.Join(f.managers[dc], ",")},
		more...)...)
}

// startDatacenters starts, in each datacenter such as dc-a, a manager "dc-a" and the workers "dc-a-w1" and "dc-a-w2"
// with two cores each. A workflow with three cores then has a shard on each worker, and leaves one core free for a
// successor.
func (f *fleet) startDatacenters(names ...string) {
	for _, dc := range names {
		f.startManager(dc, dc)
		f.startWorker(dc, dc+"-w1", "--cores", "2")
		f.startWorker(dc, dc+"-w2", "--cores", "2")
	}
	time.Sleep(2 * time.Second) // until all are connected
}

// startEtcd starts the members "etcd-1" to "etcd-3", and returns the value of --ledger.
func (f *fleet) startEtcd() string {
	names := []string{"etcd-1", "etcd-2", "etcd-3"}
	var peers, endpoints []string
	for _, name := range names {
		peers = append(peers, fmt.Sprintf("%[1]s=http://%[1]s:2380", name))
		endpoints = append(endpoints, name+":2379")
	}
	for _, name := range names {
		f.machine(name).Start(etcd, "--name", name, "--data-dir", "/data", "--log-level", "error",
			"--initial-cluster", strings.Join(peers, ","),
			"--listen-peer-urls", "http://0.0.0.0:2380", "--initial-advertise-peer-urls", "http://"+name+":2380",
			"--listen-client-urls", "http://0.0.0.0:2379", "--advertise-client-urls", "http://"+name+":2379")
	}
	time.Sleep(3 * time.Second) // until a leader is elected
	return "etcd://" + strings.Join(endpoints, ",") + "/windtunnel"
}

// leader returns the name of the only gate that knows a job. The other gates must name it as the leader.
func (f *fleet) leader(job string) string {
	f.t.Helper()
	leaders := slices.DeleteFunc(slices.Clone(f.gates), func(gate string) bool {
		output, code := f.launchAt(gate, "", "status", job).awaitExit()
		if code != 0 {
			require.Contains(f.t, output, "leads: give --gate the addresses of all gates")
		}
		return code != 0
	})
	require.Len(f.t, leaders, 1)
	name, _, _ := strings.Cut(leaders[0], ":")
	return name
}

// steadyJob returns a job that sends 20 requests a second in each of its datacenters, with three cores.
func steadyJob(duration time.Duration, datacenters ...string) string {
	return fmt.Sprintf(`name: steady
target: %s
datacenters: [%s]
workflows:
  - {name: steady, rate: %d/s, duration: %v, cores: 3, http: {url: /}}
`, targetURL, strings.Join(datacenters, ", "), 20*len(datacenters), duration)
}
