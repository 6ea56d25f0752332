package nodes

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/clusterhost/nodedisk"
	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/overlay"
)

func TestOverlappingEpisodesKeepTheDocumentedBounds(t *testing.T) {
	c, a, b := threeServers(choice.NewReplayer(nil, nil))
	a.slow, b.slow = 2*maxLinkDelay, maxLinkDelay
	require.Equal(t, 100*time.Millisecond, c.linkDelay(a, b))
	c.Test.SecondModel = true
	require.Equal(t, 300*time.Millisecond, c.linkDelay(a, b), "older failures replay as recorded")

	slow := nodedisk.Faults{Slow: time.Second}
	active := diskFaults{new(overlay.Fault): slow, new(overlay.Fault): slow}
	require.Equal(t, time.Second, active.bounded().Slow)
	active[nil] = nodedisk.Faults{Slow: time.Minute}
	require.Equal(t, time.Minute+time.Second, active.bounded().Slow, "the test's own delay is added")
}

func TestTheRunDecidesWhetherFaultsDisturbTheFirstStart(t *testing.T) {
	request := control.Request{Action: control.DisturbStart, Faults: []string{"partition"}}
	c, _, _ := threeServers(choice.NewReplayer(nil, nil))
	require.True(t, do(t, c, request).Absent)
	require.Nil(t, c.disturbed)
	require.False(t, c.supervisor.covers(c.now))

	c, _, _ = threeServers(firstOf{firstStartLabel, 1})
	require.False(t, do(t, c, request).Absent)
	require.True(t, c.disturbed.ofWorkload)
	advance(c, time.Second)
	c.calm()
	require.True(t, c.supervisor.covers(c.now), "a process that Calm starts may still meet what the faults have left")
	require.False(t, c.supervisor.covers(c.now+1))
}

// restarting returns a cluster in which a graceful restart has begun at node b, with a downtime of a second.
func restarting(t *testing.T, shape int) *cluster {
	c, _, _ := threeServers(choice.NewReplayer(nil, nil))
	require.NoError(t, c.disturb([]string{gracefulRestart}))
	c.disturbed.begin(&episode{kind: gracefulRestart, where: 1, lasts: time.Second, shape: shape})
	return c
}

// shuttingDown returns the names of the nodes that have got SIGTERM and have not exited.
func shuttingDown(t *testing.T, c *cluster) string {
	var all []*node
	for _, n := range c.nodes {
		if n.shutdown != nil {
			require.Equal(t, "signal 15", n.pending[0].text())
			require.True(t, n.ending, "its exit is expected")
			all = append(all, n)
		}
	}
	return namesOf(all)
}

func TestARollingRestartStopsOneNodeAtATime(t *testing.T) {
	for shape, order := range [][]string{restartOne: {"b"}, restartRolling: {"b", "c", "a"}} {
		c := restarting(t, shape)
		for _, name := range order {
			advance(c, c.passed()+5*time.Second)
			require.Equal(t, name, shuttingDown(t, c))
			c.endShutdown(c.named(name))
			require.Empty(t, c.named(name).pending, "the next process gets no signal")
		}
		advance(c, time.Minute)
		require.Empty(t, shuttingDown(t, c))
		require.Len(t, c.faults, len(order))
	}
}

func TestCalmWaitsForAShutdownAndEndsARollingRestart(t *testing.T) {
	c := restarting(t, restartRolling)
	talk := &conversation{c: c, node: c.test, conn: 1}
	talk.do([]byte(`{"action":"calm"}`))
	advance(c, 5*time.Second)
	require.Empty(t, c.test.pending)
	c.endShutdown(c.named("b"))
	advance(c, time.Minute)
	require.Equal(t, "{}@5s close@5s", received(c.test, 1))
	require.Empty(t, shuttingDown(t, c))
}
