package hosts

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/loadtest/certificates"
)

const (
	gatePort    = ":7400"
	managerPort = ":7410"
	gateWeb     = "127.0.0.1:7401" // the gate's web address, on its own host
)

// The nodes that every fleet has. The gate and the manager lead at first.
const (
	gate    = "gate-1"
	manager = "a-manager-1"
	worker  = "a-worker-1"
)

// shape says how a fleet differs from one gate with --data, and a datacenter "a" with a manager and a worker.
type shape struct {
	noLedger         bool
	etcdMembers      int
	standbyGates     int
	standbyManagers  int
	secondDatacenter bool // adds the datacenter "b"
	roundTrip        time.Duration
	intercepted      []string // the hosts whose clock and disk the test controls
	// shareAddress makes all gates reachable by the name "gates". If it is nil, --gate lists them.
	shareAddress func(*fleet)
}

// fleet is a load test cluster of real processes, with certificates and a target. Each node runs on its own host of the
// test's network, which has the node's name.
type fleet struct {
	*network
	program     string // the path of the windtunnel binary
	target      target
	authority   *certificates.Authority
	nodes       map[string]*process
	gates       []string            // their names
	managers    map[string][]string // their names, by datacenter
	gateAddress string              // the value of --gate
	jobs        int                 // the number of jobs that were started
}

func startFleet(t *testing.T, program string, s shape) *fleet {
	f := &fleet{
		network: newNetwork(t, s.roundTrip), program: program,
		nodes: map[string]*process{}, managers: map[string][]string{},
	}
	var err error
	f.authority, err = certificates.CreateAuthority(filepath.Join(f.folder, "authority"), time.Now)
	require.NoError(t, err)
	f.target.serveOn(f.host("target"))
	for _, name := range s.intercepted {
		f.host(name).intercept()
	}
	f.startGates(s)
	f.startDatacenter("a", s.standbyManagers)
	if s.secondDatacenter {
		f.startDatacenter("b", s.standbyManagers)
	}
	return f
}

func (f *fleet) startGates(s shape) {
	flags, ready := []string{"--data=data"}, "listens on"
	if s.noLedger {
		flags = nil
	} else if s.etcdMembers > 0 {
		flags, ready = []string{"--ledger=" + f.startEtcd(s.etcdMembers)}, "leads"
	}
	f.gates = numbered("gate", 1+s.standbyGates)
	for _, name := range f.gates {
		listen := f.host(name).address.String() + gatePort
		if len(f.gates) == 1 { // A single gate may move to another host.
			listen = "0.0.0.0" + gatePort
		}
		args := []string{f.program, "gate", "--name", name, "--listen", listen, "--authority=authority"}
		f.awaitOutput(f.start(name, slices.Concat(args, flags, []string{"--web", gateWeb})...), ready)
	}
	f.gateAddress = withPort(f.gates, gatePort)
	if s.shareAddress != nil {
		s.shareAddress(f)
		f.gateAddress = "gates" + gatePort
	}
}

// startEtcd starts an etcd cluster, and returns the value of --ledger that names it.
func (f *fleet) startEtcd(members int) string {
	url := func(name string, port int) string { return fmt.Sprintf("http://%v:%d", f.host(name).address, port) }
	names := numbered("etcd", members)
	var peers []string
	for _, name := range names {
		peers = append(peers, name+"="+url(name, 2380))
	}
	for _, name := range names {
		f.start(name, "etcd", "--name", name, "--initial-cluster", strings.Join(peers, ","),
			"--listen-peer-urls", url(name, 2380), "--initial-advertise-peer-urls", url(name, 2380),
			"--listen-client-urls", url(name, 2379), "--advertise-client-urls", url(name, 2379))
	}
	for _, name := range names {
		f.awaitOutput(f.nodes[name], "ready to serve client requests")
	}
	return "etcd://" + withPort(names, ":2379") + "/windtunnel"
}

func (f *fleet) startDatacenter(dc string, standbys int) {
	f.managers[dc] = numbered(dc+"-manager", 1+standbys)
	ready := "connected to the gate"
	for _, name := range f.managers[dc] {
		f.awaitOutput(f.start(name, f.program, "manager", "--datacenter", dc, "--name", name,
			"--listen", "0.0.0.0"+managerPort, "--gate", f.gateAddress, f.join("manager", "")), ready)
		ready = "stands by"
	}
	f.startWorker(dc, dc+"-worker-1")
}

func (f *fleet) startWorker(dc, name string) {
	f.awaitOutput(f.start(name, f.program, "worker", "--name", name,
		"--manager", withPort(f.managers[dc], managerPort), f.join("worker", "")), "connected to the manager")
}

func (f *fleet) start(name string, args ...string) *process {
	f.nodes[name] = f.host(name).start(args...)
	return f.nodes[name]
}

// launch starts a command on the host "client".
func (f *fleet) launch(args ...string) *process {
	args = append([]string{f.program}, args...)
	return f.host("client").start(append(args, "--gate", f.gateAddress, f.join("client", "ann"))...)
}

// join returns the command-line flag with a new token for a node.
func (f *fleet) join(role, name string) string {
	token, err := f.authority.NewToken(role, name, 365*24*time.Hour)
	require.NoError(f.t, err)
	file, err := os.CreateTemp(f.folder, "*.token")
	require.NoError(f.t, err)
	defer file.Close()
	_, err = file.WriteString(token)
	require.NoError(f.t, err)
	return "--join=@" + filepath.Base(file.Name())
}

func (f *fleet) await(what string, happened func() bool) {
	for began := time.Now(); !happened(); time.Sleep(100 * time.Millisecond) {
		require.Less(f.t, time.Since(began), waitTimeout, "waiting for %s", what)
	}
}

func (f *fleet) awaitOutput(p *process, text string) {
	f.await(fmt.Sprintf("%q from %v", text, p.command.Args), func() bool { return strings.Contains(p.output(), text) })
}

func numbered(prefix string, count int) (names []string) {
	for i := range count {
		names = append(names, fmt.Sprintf("%s-%d", prefix, i+1))
	}
	return names
}

func withPort(names []string, port string) string { return strings.Join(names, port+",") + port }

// fault makes a node fail, and returns the function that brings it back.
type fault func(f *fleet, node string) (repair func())

func kill(f *fleet, node string) (restart func()) {
	p := f.nodes[node]
	p.signal(syscall.SIGKILL)
	p.wait()
	return func() { f.start(node, p.command.Args...) }
}

func terminate(f *fleet, node string) (restart func()) {
	p := f.nodes[node]
	p.signal(syscall.SIGTERM)
	require.Zero(f.t, p.wait())
	return func() { f.start(node, p.command.Args...) }
}

func stall(f *fleet, node string) (resume func()) {
	f.nodes[node].signal(syscall.SIGSTOP)
	return func() { f.nodes[node].signal(syscall.SIGCONT) }
}

func isolate(f *fleet, node string) (heal func()) { return f.drop(f.packetsOf(node)) }

// vanish kills a node without letting its peers see a FIN. At the restart, the node has another address, and keeps its
// files.
func vanish(f *fleet, node string) (restart func()) {
	isolate(f, node)
	start := kill(f, node)
	return func() {
		f.setName(node, f.addHost())
		start()
	}
}

// cutFrom returns a fault that drops the packets between a node and peer, in the given direction.
func cutFrom(peer string, way direction) fault {
	return func(f *fleet, node string) func() { return f.drop(f.between(node, way, peer)) }
}

// interrupt makes some nodes fail for a time.
func (f *fleet) interrupt(fail fault, lasts time.Duration, nodes ...string) {
	var repairs []func()
	for _, node := range nodes {
		repairs = append(repairs, fail(f, node))
	}
	time.Sleep(lasts)
	for _, repair := range repairs {
		repair()
	}
}
