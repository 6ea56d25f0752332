package nodes

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/abi/shm"
	"github.com/windtunnel/windtunnel/internal/search/clusterhost/network"
	"github.com/windtunnel/windtunnel/sim/choice"
)

// idleCluster returns a cluster whose servers have processes that never run: what they receive stays pending.
func idleCluster(run Run, servers ...*node) *rig {
	c := &rig{}
	c.cluster, c.loop, c.controller = run.assemble(context.Background(), "", nil)
	c.roster.nodes = append(c.roster.nodes, c.roster.test)
	for _, server := range servers {
		n := newNode(server.Name)
		n.program.Action, n.disk = control.Start, server.disk
		c.roster.nodes = append(c.roster.nodes, n)
	}
	for _, n := range c.roster.nodes {
		n.process, n.Running, c.roster.byAddress[n.Address] = &process{}, true, n
		c.net.Attach(n.Endpoint)
	}
	return c
}

// rig is a test fixture: a cluster with the loop and the controller of its host.
type rig struct {
	*cluster
	loop       *loop
	controller *controller
}

func threeServers(chooser choice.Chooser) (c *rig, a, b *node) {
	c = idleCluster(Run{Chooser: chooser}, newNode("a"), newNode("b"), newNode("c"))
	return c, c.roster.named("a"), c.roster.named("b")
}

// advance runs the host's scheduled events up to a virtual time, which counts from the beginning of the run.
func advance(c *rig, until time.Duration) {
	for c.clock.Next() <= epoch+int64(until) {
		c.clock.RunNext()
	}
	c.clock.Now = epoch + int64(until)
}

// sendFrame sends a frame, and reports whether it is on its way.
func sendFrame(c *rig, from, to *node, kind, conn uint64) bool {
	before := len(to.Pending)
	c.net.Send(from.Endpoint, to.Endpoint, frame{Kind: kind, At: c.clock.Now, Conn: conn, Peer: from.Address})
	return len(to.Pending) > before
}

// blocked returns the links over which no datagram arrives: "a>b b>a".
func blocked(c *rig) string {
	var links []string
	for _, from := range c.roster.nodes {
		for _, to := range c.roster.nodes {
			if from != to && !sendFrame(c, from, to, shm.FrameDatagram, 0) {
				links = append(links, from.Name+">"+to.Name)
			}
		}
	}
	return strings.Join(links, " ")
}

// mustRequest makes a request to the host, as a test would, and requires that it succeeds.
func mustRequest(t *testing.T, c *rig, r control.Request) control.Reply {
	t.Helper()
	reply, err := c.controller.handleRequest(r)
	require.NoError(t, err)
	return reply
}

// splitOf returns the request for a partition. side has the names of the nodes on one side, separated by spaces.
func splitOf(side string, links control.Links) control.Request {
	return control.Request{Action: control.Split, Nodes: strings.Fields(side), Split: links}
}

func TestATestAsksForEachShapeOfPartition(t *testing.T) {
	for want, r := range map[string]control.Request{
		"test>a a>test a>b a>c b>a c>a": {Action: control.Partition, Nodes: []string{"a"}},
		"a>b a>c b>a c>a":               splitOf("a", control.Links{}),
		"a>c b>c":                       splitOf("a b", control.Links{OneWay: true}),
		"a>c c>a":                       splitOf("a", control.Links{Others: []string{"c"}}),
	} {
		c, _, _ := threeServers(choice.NewSeeded(1))
		mustRequest(t, c, r)
		require.Equal(t, want, blocked(c))
		mustRequest(t, c, control.Request{Action: control.Heal})
		require.Empty(t, blocked(c))
	}
}

func TestASplitThatCannotWorkIsRefused(t *testing.T) {
	for want, r := range map[string]control.Request{
		"has [] and [a, b, c]":    splitOf("", control.Links{}),
		"has [a, b, c] and []":    splitOf("a b c", control.Links{}),
		"a node is on both sides": splitOf("a b", control.Links{Others: []string{"b", "c"}}),
		"loss is 1000":            splitOf("a", control.Links{Loss: 1000}),
	} {
		c, _, _ := threeServers(choice.NewSeeded(1))
		_, err := c.controller.handleRequest(r)
		require.ErrorContains(t, err, want)
		require.Empty(t, blocked(c))
	}
}

func TestAOneWayPartitionLetsDataPassButNoHandshake(t *testing.T) {
	c, a, b := threeServers(choice.NewSeeded(1))
	require.True(t, sendFrame(c, b, a, shm.FrameDial, 1))
	mustRequest(t, c, splitOf("a", control.Links{OneWay: true}))
	require.False(t, sendFrame(c, b, a, shm.FrameDial, 2))
	require.True(t, sendFrame(c, b, a, shm.FrameData, 1))
	require.False(t, sendFrame(c, a, b, shm.FrameData, 1))
	mustRequest(t, c, splitOf("c", control.Links{}))
	require.Len(t, a.Pending, 2, "adding a second partition must not release the handshake")
	mustRequest(t, c, control.Request{Action: control.Heal})
	require.Len(t, a.Pending, 3)
	require.Len(t, b.Pending, 1)
}

func TestPacketLossDropsDatagramsAndDelaysConnections(t *testing.T) {
	c, a, b := threeServers(choice.NewSeeded(1))
	mustRequest(t, c, splitOf("a", control.Links{Loss: 300}))
	for range 1000 {
		sendFrame(c, a, b, shm.FrameDatagram, 0)
	}
	require.InDelta(t, 700, len(b.Pending), 50)
	require.EqualValues(t, 1000-len(b.Pending), c.net.Partitions()[0].Affected)
	for i := range uint64(100) {
		c.net.Send(b.Endpoint, a.Endpoint, frame{Kind: shm.FrameData, At: c.clock.Now, Conn: 1, Port: i})
	}
	require.Len(t, a.Pending, 100)
	require.True(t, slices.IsSortedFunc(a.Pending, func(f, g frame) int { return int(f.Port) - int(g.Port) }))
	require.Greater(t, a.Pending[99].At, c.clock.Now+int64(network.RetransmitDelay))
}

func TestBusiestNamesTheServerWithTheMostRecentTraffic(t *testing.T) {
	c, a, b := threeServers(choice.NewSeeded(1))
	lead := func(leader *node, seconds int) {
		for range 10 * seconds {
			for _, follower := range c.roster.allNamed(without(namesOf(c.roster.servers()), []string{leader.Name})) {
				sendFrame(c, leader, follower, shm.FrameDatagram, 0)
				sendFrame(c, c.roster.test, c.roster.named("c"), shm.FrameDatagram, 0) // clients do not count
			}
			advance(c, c.clock.Passed()+100*time.Millisecond)
		}
		require.Equal(t, leader.Name, mustRequest(t, c, control.Request{Action: control.Busiest}).Node)
	}
	lead(b, 60)
	lead(a, 2)
}

// firstPartition returns a cluster during its first partition, which lasts 12.8 s. answers sets the other choices of
// that partition, by their names.
func firstPartition(t *testing.T, answers map[string]int) *rig {
	all := map[string]int{
		"fault disturb/partition/episode 0": 1,
		"fault disturb/partition/length 0":  episodeLengths - 1,
	}
	for what, answer := range answers {
		all["fault disturb/partition/"+what+" 0"] = answer
	}
	c, a, b := threeServers(choice.NewReplayer(all, nil))
	sendFrame(c, a, b, shm.FrameDatagram, 0)
	sendFrame(c, b, c.roster.named("c"), shm.FrameDatagram, 0)
	require.NoError(t, c.injector.disturb([]string{"partition"}))
	advance(c, time.Millisecond)
	return c
}

// The first row has only choices that failure files of earlier versions have.
func TestARunDrawsEachShapeOfPartition(t *testing.T) {
	for _, row := range []struct {
		answers       map[string]int
		text, blocked string
	}{
		{map[string]int{"where": 3, "side": 3}, "c cut off for 12.8s", "test>c a>c b>c c>test c>a c>b"},
		{map[string]int{"shape": shapeSplit, "where": 6}, "a split from b, c for 12.8s", "a>b a>c b>a c>a"},
		{map[string]int{"shape": shapeBusiest}, "b split from a, c for 12.8s", "a>b b>a b>c c>b"},
		{map[string]int{"shape": shapeOneWay}, "nothing passes from a to b, c for 12.8s", "a>b a>c"},
		{map[string]int{"shape": shapeOneWay, "side": 3}, "nothing passes from a, c to b for 12.8s", "a>b c>b"},
		{map[string]int{"shape": shapeBridge}, "a split from c for 12.8s", "a>c c>a"},
		{map[string]int{"shape": shapeBridge, "where": 2}, "c split from b for 12.8s", "b>c c>b"},
		{map[string]int{"shape": shapeFlapping}, "a split from b, c 2 times in 12.8s", "a>b a>c b>a c>a"},
		{map[string]int{"shape": shapeLossy}, "2% packet loss between a and the others for 12.8s", ""},
	} {
		c := firstPartition(t, row.answers)
		require.Equal(t, row.blocked, blocked(c), row.text)
		advance(c, 13*time.Second)
		require.Empty(t, blocked(c), row.text)
		require.Equal(t, row.text, c.outcome.faults[0].Text)
		require.EqualValues(t, len(strings.Fields(row.blocked)), c.outcome.faults[0].Effects, "dropped datagrams count")
	}
}

func TestAFlappingPartitionComesAndGoes(t *testing.T) {
	c := firstPartition(t, map[string]int{"shape": shapeFlapping, "strength": 1})
	var cut []bool
	for phase := range time.Duration(6) {
		advance(c, time.Second+phase*12800*time.Millisecond/5)
		cut = append(cut, blocked(c) != "")
	}
	require.Equal(t, []bool{true, false, true, false, true, false}, cut)
}

func TestAGoroutineThatAwaitsAStoppedNodeIsNoLeak(t *testing.T) {
	type step func(c *rig, client, server *node)
	send := func(kind uint64) step {
		return func(c *rig, client, server *node) {
			c.replies.transmit(client, server, frame{Kind: kind, At: c.clock.Now, Conn: 1, Data: []byte("x")})
		}
	}
	reply := func(kind uint64) step {
		return func(c *rig, client, server *node) { send(kind)(c, server, client) }
	}
	dial, accept := send(shm.FrameDial), reply(shm.FrameAccepted)
	request, response := send(shm.FrameData), reply(shm.FrameData)
	powerCut := func(_ *rig, _, server *node) { server.Off = true }
	forget := func(c *rig, _, server *node) { c.net.PowerOff(server.Endpoint); server.Off = false }
	partition := func(c *rig, _, _ *node) {
		require.NoError(t, c.injector.split(control.Request{Action: control.Partition, Nodes: []string{"a"}}))
	}
	for name, row := range map[string]struct {
		steps  []step
		awaits bool // whether the client is left waiting for the server
	}{
		"a dial":                 {[]step{dial}, true},
		"an idle connection":     {[]step{dial, accept}, false},
		"a request":              {[]step{dial, accept, request}, true},
		"an unread response":     {[]step{dial, accept, request, response}, false},
		"a power cut":            {[]step{dial, accept, request, response, powerCut}, true},
		"a partition":            {[]step{dial, accept, request, response, partition}, true},
		"a half-open connection": {[]step{dial, accept, request, response, forget}, true},
		"a held reset":           {[]step{dial, accept, request, partition, reply(shm.FrameReset)}, true},
		"a closed connection":    {[]step{dial, accept, send(shm.FrameEnd), powerCut}, false},
	} {
		for _, byTest := range []bool{true, false} {
			c, server, client := threeServers(choice.NewSeeded(1))
			if byTest {
				client = c.roster.test
			}
			for _, step := range row.steps {
				step(c, client, server)
			}
			test := c.roster.test.Endpoint
			require.False(t, name == "a request" && c.net.AwaitsStoppedNode(test), "a server that runs can respond")
			c.finish()
			require.Equal(t, row.awaits && byTest, c.net.AwaitsStoppedNode(test), "%s, by the test: %t", name, byTest)
		}
	}
}

func TestNodesAndFaultsStopWithTheTest(t *testing.T) {
	c, a, _ := threeServers(choice.NewSeeded(1))
	require.NoError(t, c.injector.disturb([]string{"pause"}))
	advance(c, time.Second)
	c.controller.receiveFrame(c.roster.test, frame{Kind: shm.FrameDatagram, Data: []byte(control.Finished)})
	faults := len(c.outcome.faults)
	sendFrame(c, c.roster.test, a, shm.FrameDial, 1)
	advance(c, time.Minute)
	first, _ := c.roster.firstDue()
	require.EqualValues(t, int64(never), first)
	require.Len(t, c.outcome.faults, faults)
}

// The connection is made at 0 s and falls silent at 40 s. With Go's keep-alive, its last probe was at 30 s.
func TestASilentConnectionBreaksByItsTimeouts(t *testing.T) {
	probes := shm.Timeouts{KeepAlive: 1, Idle: 15, Interval: 15, Count: 9}
	impatient := probes
	impatient.User = 40_000
	split := func(c *rig, _, _ *node) { mustRequest(t, c, splitOf("a", control.Links{OneWay: true})) }
	write := func(c *rig, a, b *node) { split(c, a, b); sendFrame(c, a, b, shm.FrameData, 1) }
	later := func(seconds time.Duration, then func(c *rig, a, b *node)) func(c *rig, a, b *node) {
		return func(c *rig, a, b *node) {
			split(c, a, b)
			advance(c, seconds*time.Second)
			then(c, a, b)
		}
	}
	for name, row := range map[string]struct {
		timeouts shm.Timeouts
		fault    func(c *rig, a, b *node)
		kind     uint64        // the frame by which a learns that the connection is broken; 0: none
		seconds  time.Duration // when that frame arrives
	}{
		"keep-alive":              {probes, split, shm.FrameTimedOut, 180},
		"no keep-alive":           {shm.Timeouts{Idle: 15}, split, 0, 0},
		"user timeout and probes": {impatient, split, shm.FrameTimedOut, 75},
		"user timeout and data":   {impatient, write, shm.FrameTimedOut, 80},
		"unacknowledged data":     {probes, write, shm.FrameTimedOut, 964},
		"healed in time":          {probes, later(170, func(c *rig, _, _ *node) { c.net.SetPartitions(nil) }), 0, 0},
		"the peer's data still arrives": {
			probes, later(100, func(c *rig, a, b *node) { sendFrame(c, b, a, shm.FrameData, 1) }),
			shm.FrameTimedOut, 250,
		},
		"the peer has rebooted": {probes, later(50, func(c *rig, _, b *node) {
			c.net.PowerOff(b.Endpoint)
			b.Off = false
			c.net.SetPartitions(nil)
		}), shm.FrameReset, 60},
	} {
		c, a, b := threeServers(choice.NewSeeded(1))
		sendFrame(c, a, b, shm.FrameDial, 1)
		sendFrame(c, b, a, shm.FrameAccepted, 1)
		c.net.NoteSocket(a.Endpoint, frame{Kind: shm.FrameTimeouts, Conn: 1, Data: network.BytesOf(&row.timeouts)})
		advance(c, 40*time.Second)
		row.fault(c, a, b)
		a.Pending = nil
		advance(c, 24*time.Hour)
		if row.kind == 0 {
			require.Empty(t, a.Pending, name)
			continue
		}
		require.Len(t, a.Pending, 1, name)
		require.Equal(t, row.kind, a.Pending[0].Kind, name)
		require.Equal(t, row.seconds*time.Second, sinceEpoch(a.Pending[0].At).Truncate(time.Second), name)
		c.net.SetPartitions(nil)
		isData := func(f frame) bool { return f.Kind == shm.FrameData }
		require.False(t, slices.ContainsFunc(b.Pending, isData), "%s: a closed socket must not retransmit", name)
	}
}

func TestNamesOfNodes(t *testing.T) {
	for name, valid := range map[string]bool{
		"a": true, "db-0.db.test": true, "DB.Example": true, "db-0.db.default.svc.cluster.local": true,
		"": false, "12": false, "a b": false, "example.com": false, ".test": false,
		"a..test": false, "../a.test": false,
	} {
		require.Equal(t, valid, shm.IsNodeName(name), name)
	}
}

func TestRealisticFaultsAreRefusedWithAReason(t *testing.T) {
	c, _, _ := threeServers(choice.NewSeeded(1))
	for _, n := range c.roster.nodes {
		n.process = nil
	}
	refused := func(r control.Request, want string) {
		t.Helper()
		_, err := c.controller.handleRequest(r)
		require.ErrorContains(t, err, want)
	}
	refused(control.Request{Action: control.BlackHole, Node: "a"}, "call UseRealisticNetwork")
	refused(control.Request{Action: control.Disturb, Faults: []string{"bad lookups"}}, "call UseRealisticNetwork")
	mustRequest(t, c, splitOf("a", control.Links{}))
	refused(control.Request{Action: control.Realistic}, "before any fault")
	mustRequest(t, c, control.Request{Action: control.Heal})
	mustRequest(t, c, control.Request{Action: control.Realistic})
	refused(control.Request{Action: control.SetAddresses, Node: "example.com"}, "a name that a node could have")
	refused(control.Request{Action: control.SetAddresses, Node: "s", Nodes: make([]string, 17)}, "at most 16")
	refused(control.Request{Action: control.SetLookups, Node: "a", By: -1}, "must take 0 to 1h")
}
