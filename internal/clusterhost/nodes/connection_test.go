package nodes

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/abi/shm"
	"github.com/windtunnel/windtunnel/sim/choice"
)

// The connection is made at 0 s and falls silent at 40 s. With Go's keep-alive, its last probe was at 30 s.
func TestASilentConnectionBreaksByItsTimeouts(t *testing.T) {
	probes := shm.Timeouts{KeepAlive: 1, Idle: 15, Interval: 15, Count: 9}
	impatient := probes
	impatient.User = 40_000
	split := func(c *cluster, _, _ *node) { do(t, c, splitOf("a", control.Links{OneWay: true})) }
	write := func(c *cluster, a, b *node) { split(c, a, b); arrives(c, a, b, frameData, 1) }
	later := func(seconds time.Duration, then func(c *cluster, a, b *node)) func(c *cluster, a, b *node) {
		return func(c *cluster, a, b *node) {
			split(c, a, b)
			advance(c, seconds*time.Second)
			then(c, a, b)
		}
	}
	for name, row := range map[string]struct {
		timeouts shm.Timeouts
		fault    func(c *cluster, a, b *node)
		kind     uint64
		seconds  time.Duration
	}{
		"keep-alive":              {probes, split, frameTimedOut, 180},
		"no keep-alive":           {shm.Timeouts{Idle: 15}, split, 0, 0},
		"user timeout and probes": {impatient, split, frameTimedOut, 75},
		"user timeout and data":   {impatient, write, frameTimedOut, 80},
		"unacknowledged data":     {probes, write, frameTimedOut, 964},
		"healed in time":          {probes, later(170, func(c *cluster, _, _ *node) { c.setPartitions(nil) }), 0, 0},
		"it still hears": {
			probes, later(100, func(c *cluster, a, b *node) { arrives(c, b, a, frameData, 1) }), frameTimedOut, 250,
		},
		"the peer has rebooted": {probes, later(50, func(c *cluster, _, b *node) {
			c.lost(b)
			c.setPartitions(nil)
		}), frameReset, 60},
	} {
		c, a, b := threeServers(choice.NewSeeded(1))
		arrives(c, a, b, frameDial, 1)
		arrives(c, b, a, frameAccepted, 1)
		c.noteSocket(a, frame{kind: frameTimeouts, conn: 1, data: bytesOf(&row.timeouts)})
		advance(c, 40*time.Second)
		row.fault(c, a, b)
		a.pending = nil
		advance(c, 24*time.Hour)
		if row.kind == 0 {
			require.Empty(t, a.pending, name)
			continue
		}
		require.Len(t, a.pending, 1, name)
		require.Equal(t, row.kind, a.pending[0].kind, name)
		require.Equal(t, row.seconds*time.Second, sinceEpoch(a.pending[0].at).Truncate(time.Second), name)
		c.setPartitions(nil)
		isData := func(f frame) bool { return f.kind == frameData }
		require.False(t, slices.ContainsFunc(b.pending, isData), "%s: a socket that has ended sends again", name)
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
