package nodes

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/sim/choice"
)

// idleCluster returns a cluster whose servers have processes that never run: what they receive stays pending.
func idleCluster(chooser choice.Chooser, servers ...node) *cluster {
	c := &cluster{
		Run: Run{Chooser: chooser}, network: newNetwork(), now: epoch, test: &node{name: "test"},
		byAddress: map[uint64]*node{}, streams: map[string]*choice.Stream{},
	}
	c.nodes = append(c.nodes, c.test)
	for _, n := range servers {
		n.program.Action = control.Start
		c.nodes = append(c.nodes, &n)
	}
	for i, n := range c.nodes {
		n.process, n.address, n.next = &process{}, uint64(i+1), never
		c.byAddress[n.address] = n
	}
	return c
}

func threeServers(chooser choice.Chooser) (c *cluster, a, b *node) {
	c = idleCluster(chooser, node{name: "a"}, node{name: "b"}, node{name: "c"})
	return c, c.named("a"), c.named("b")
}

// advance does what the host has planned until a time since the run began.
func advance(c *cluster, until time.Duration) {
	for len(c.later) > 0 && c.later[0].at <= epoch+int64(until) {
		c.doNextEvent()
	}
	c.now = epoch + int64(until)
}

// arrives sends a frame, and reports whether it is on its way.
func arrives(c *cluster, from, to *node, kind, conn uint64) bool {
	before := len(to.pending)
	c.send(from, to, frame{kind: kind, at: c.now, conn: conn, peer: from.address})
	return len(to.pending) > before
}

// blocked returns the links over which no datagram arrives: "a>b b>a".
func blocked(c *cluster) string {
	var links []string
	for _, from := range c.nodes {
		for _, to := range c.nodes {
			if from != to && !arrives(c, from, to, frameDatagram, 0) {
				links = append(links, from.name+">"+to.name)
			}
		}
	}
	return strings.Join(links, " ")
}

func do(t *testing.T, c *cluster, r control.Request) control.Reply {
	t.Helper()
	reply, err := c.act(r)
	require.NoError(t, err)
	return reply
}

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
		do(t, c, r)
		require.Equal(t, want, blocked(c))
		do(t, c, control.Request{Action: control.Heal})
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
		_, err := c.act(r)
		require.ErrorContains(t, err, want)
		require.Empty(t, blocked(c))
	}
}

func TestAOneWayPartitionLetsDataPassButNoHandshake(t *testing.T) {
	c, a, b := threeServers(choice.NewSeeded(1))
	require.True(t, arrives(c, b, a, frameDial, 1))
	do(t, c, splitOf("a", control.Links{OneWay: true}))
	require.False(t, arrives(c, b, a, frameDial, 2))
	require.True(t, arrives(c, b, a, frameData, 1))
	require.False(t, arrives(c, a, b, frameData, 1))
	do(t, c, splitOf("c", control.Links{}))
	require.Len(t, a.pending, 2, "another partition has let the handshake pass")
	do(t, c, control.Request{Action: control.Heal})
	require.Len(t, a.pending, 3)
	require.Len(t, b.pending, 1)
}

func TestPacketLossDropsDatagramsAndDelaysConnections(t *testing.T) {
	c, a, b := threeServers(choice.NewSeeded(1))
	do(t, c, splitOf("a", control.Links{Loss: 300}))
	for range 1000 {
		arrives(c, a, b, frameDatagram, 0)
	}
	require.InDelta(t, 700, len(b.pending), 50)
	require.EqualValues(t, 1000-len(b.pending), c.partitions[0].affected)
	for i := range uint64(100) {
		c.send(b, a, frame{kind: frameData, at: c.now, conn: 1, port: i})
	}
	require.Len(t, a.pending, 100)
	require.True(t, slices.IsSortedFunc(a.pending, func(f, g frame) int { return int(f.port) - int(g.port) }))
	require.Greater(t, a.pending[99].at, c.now+int64(restartDelay))
}

func TestTheBusiestServerIsTheLatestLeader(t *testing.T) {
	c, a, b := threeServers(choice.NewSeeded(1))
	lead := func(leader *node, seconds int) {
		for range 10 * seconds {
			for _, follower := range without(c.servers(), []*node{leader}) {
				arrives(c, leader, follower, frameDatagram, 0)
				arrives(c, c.test, c.named("c"), frameDatagram, 0) // clients do not count
			}
			advance(c, c.passed()+100*time.Millisecond)
		}
		require.Equal(t, leader.name, do(t, c, control.Request{Action: control.Busiest}).Node)
	}
	lead(b, 60)
	lead(a, 2)
}

// firstPartition returns a cluster in its first partition, which lasts 12.8 s and has these further choices.
func firstPartition(t *testing.T, answers map[string]int) *cluster {
	all := map[string]int{"fault disturb/partition/episode 0": 1, "fault disturb/partition/length 0": lengths - 1}
	for what, answer := range answers {
		all["fault disturb/partition/"+what+" 0"] = answer
	}
	c, a, b := threeServers(choice.NewReplayer(all, nil))
	arrives(c, a, b, frameDatagram, 0)
	arrives(c, b, c.named("c"), frameDatagram, 0)
	require.NoError(t, c.disturb([]string{"partition"}))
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
		require.Equal(t, row.text, c.faults[0].Text)
		require.EqualValues(t, len(strings.Fields(row.blocked)), c.faults[0].Effects, "dropped datagrams count")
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
	type step func(c *cluster, client, server *node)
	send := func(kind uint64) step {
		return func(c *cluster, client, server *node) {
			c.transmit(client, server, frame{kind: kind, at: c.now, conn: 1, data: []byte("x")})
		}
	}
	reply := func(kind uint64) step {
		return func(c *cluster, client, server *node) { send(kind)(c, server, client) }
	}
	dial, accept, request, response := send(frameDial), reply(frameAccepted), send(frameData), reply(frameData)
	powerCut := func(_ *cluster, _, server *node) { server.off = true }
	forget := func(c *cluster, _, _ *node) { c.conns[1].sockets[1].gone = true }
	partition := func(c *cluster, _, _ *node) {
		require.NoError(t, c.split(control.Request{Action: control.Partition, Nodes: []string{"a"}}))
	}
	for name, row := range map[string]struct {
		steps  []step
		awaits bool
	}{
		"a dial":                 {[]step{dial}, true},
		"an idle connection":     {[]step{dial, accept}, false},
		"a request":              {[]step{dial, accept, request}, true},
		"an unread response":     {[]step{dial, accept, request, response}, false},
		"a power cut":            {[]step{dial, accept, request, response, powerCut}, true},
		"a partition":            {[]step{dial, accept, request, response, partition}, true},
		"a half-open connection": {[]step{dial, accept, request, response, forget}, true},
		"a held reset":           {[]step{dial, accept, request, partition, reply(frameReset)}, true},
		"a closed connection":    {[]step{dial, accept, send(frameEnd), powerCut}, false},
	} {
		for _, byTest := range []bool{true, false} {
			c, server, client := threeServers(choice.NewSeeded(1))
			if byTest {
				client = c.test
			}
			for _, step := range row.steps {
				step(c, client, server)
			}
			require.False(t, name == "a request" && c.testAwaitsStoppedNode(), "a server that runs can respond")
			c.finish()
			require.Equal(t, row.awaits && byTest, c.testAwaitsStoppedNode(), "%s, by the test: %t", name, byTest)
		}
	}
}

func TestNodesAndFaultsStopWithTheTest(t *testing.T) {
	c, a, _ := threeServers(choice.NewSeeded(1))
	require.NoError(t, c.disturb([]string{"pause"}))
	advance(c, time.Second)
	c.converse(c.test, frame{kind: frameDatagram, data: []byte(control.Finished)})
	faults := len(c.faults)
	arrives(c, c.test, a, frameDial, 1)
	advance(c, time.Minute)
	require.EqualValues(t, int64(never), c.first())
	require.Len(t, c.faults, faults)
}
