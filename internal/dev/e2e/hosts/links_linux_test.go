package hosts

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/stretchr/testify/require"
)

// outage is a row of the table of links in docs/operating/outages.md: the longest outage of a link during which a job
// loses nothing.
type outage struct {
	link  string
	lasts time.Duration
	node  string
	peers []string
}

var outages = []outage{
	{"a worker to its only manager", 10 * time.Second, worker, []string{manager}},
	{"a worker to its two managers, which it tries in turn", 7 * time.Second, worker, numbered("a-manager", 2)},
	{"a manager to its only gate", 24 * time.Second, manager, []string{gate}},
}

// trial returns a test case with two such outages, which begin at different phases of the heartbeats. It runs in a
// fleet, a load test cluster of real processes, whose shape says how it differs from the default cluster.
func (o outage) trial(way direction) trial {
	const recovery = 15500 * time.Millisecond
	s := shape{standbyManagers: len(o.peers) - 1, roundTrip: 300 * time.Millisecond}
	return trial{fmt.Sprintf("outage of %v %s", o.lasts, way), s, func(f *fleet) {
		j := f.run(2 * (o.lasts + recovery))
		f.dropFor(o.lasts, f.between(o.node, way, o.peers...))
		time.Sleep(recovery)
		f.dropFor(o.lasts, f.between(o.node, way, o.peers...))
		j.requireNoLoss()
	}}
}

// networkTrials check what the manual says about networks outside of its tables.
var networkTrials = []trial{
	{"packet loss", shape{roundTrip: 20 * time.Millisecond}, lossCostsNothing},
	{"forgotten connections", shape{}, forgottenConnectionsCostNothing},
	{"etcd members isolated in turn", shape{etcdMembers: 3}, etcdMinorityCostsNothing},
	{"dead address of the target", shape{}, deadAddressIsNamed},
	{"listed gates, leader isolated", threeGates(nil), leaderIsFound(isolate)},
	{"one name, leader killed", threeGates(behindOneName), leaderIsFound(kill)},
	{"one name, leader isolated", threeGates(behindOneName), leaderIsFound(isolate)},
	{"balancer, leader killed", threeGates(behindBalancer), leaderIsFound(kill)},
	{"balancer, leader isolated", threeGates(behindBalancer), leaderIsFound(isolate)},
}

func lossCostsNothing(f *fleet) {
	random, ofNodes := rand.New(rand.NewPCG(1, 1)), f.packetsOf(gate, manager)
	j := f.run(time.Minute)
	f.drop(func(p packet) bool { return ofNodes(p) && random.IntN(10) == 0 })
	j.requireNoLoss()
	require.NotContains(f.t, f.nodes[manager].output(), "connection lost")
}

func forgottenConnectionsCostNothing(f *fleet) {
	j := f.run(outlastsTimeouts)
	f.drop(established(f.packetsOf(gate, manager)))
	j.requireNoLoss()
}

func etcdMinorityCostsNothing(f *fleet) {
	j := f.run(70 * time.Second)
	for _, member := range numbered("etcd", 3) {
		f.interrupt(isolate, 12*time.Second, member)
		time.Sleep(10 * time.Second)
	}
	j.requireNoLoss()
}

// deadAddressIsNamed checks that requests avoid a dead address of the target, and that the worker's log names that
// address.
func deadAddressIsNamed(f *fleet) {
	dead := f.host("dead")
	isolate(f, "dead")
	f.setName("target", dead, f.host("target"))
	time.Sleep(6 * time.Second) // The worker has cached the names.
	j := f.run(15 * time.Second)
	r := j.requireNoLoss()
	require.Less(f.t, *r.Latency.P50, 300.0, "most requests have waited for the dead address")
	require.Contains(f.t, f.nodes[worker].output(), dead.address.String())
}

func threeGates(shareAddress func(*fleet)) shape {
	return shape{etcdMembers: 1, standbyGates: 2, shareAddress: shareAddress}
}

// behindOneName makes one host name resolve to all gates, and to three dead addresses. The dead addresses come first,
// and the leader last.
func behindOneName(f *fleet) {
	dead := numbered("dead", 3)
	f.drop(f.packetsOf(dead...))
	var hosts []*host
	for _, name := range slices.Backward(slices.Concat(f.gates, dead)) {
		hosts = append(hosts, f.host(name))
	}
	f.setName("gates", hosts...)
}

func behindBalancer(f *fleet) {
	self, err := os.Executable()
	require.NoError(f.t, err)
	backends := strings.Split(f.gateAddress, ",")
	f.start("gates", append([]string{self, "-test.run=^TestBalancer$"}, backends...)...)
}

// leaderIsFound checks that commands find the leading gate, and that a job survives its failure.
func leaderIsFound(fail fault) func(*fleet) {
	return func(f *fleet) {
		id := f.run(4 * time.Second).requireNoLoss().Job
		for range 5 {
			require.Zero(f.t, f.launch("status", id).wait())
		}
		standbyLeads(fail, gate)(f)
		require.Zero(f.t, f.launch("status", id).wait())
	}
}
