package runserver

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
)

func TestServersRequestedInRotationDoNotEvictEachOther(t *testing.T) {
	var p Pool
	p.Observe(Test{}, shm.Results{Started: 1}, 0)
	started := 0
	// ask requests a server for the numbered start (the state of a process before its tests begin), and reports whether
	// the pool has provided one.
	ask := func(start int) bool {
		s, _ := p.take(Request{Start: fmt.Sprint(start)})
		if s == nil {
			return false
		}
		if s.used == 0 {
			started++
		}
		p.put(s, Test{}, true)
		require.LessOrEqual(t, p.idleBytes(), uint64(maxIdleBytes))
		return true
	}
	for i := range 1000 {
		ask(i % 100)
	}
	require.Equal(t, maxIdleBytes/serverBytes, started)
	require.Equal(t, []bool{false, false, false, true}, []bool{ask(-1), ask(-1), ask(-1), ask(-1)})
	for i := range 2 * maxDemands {
		require.False(t, ask(100+i))
	}
	// A demand records the latest requests for a start that have found no server.
	require.LessOrEqual(t, len(p.demands), maxDemands)
}

// An audit repeats a server's run in a new process, to check that the result is the same.
func TestAuditsBecomeRareButNeverEnd(t *testing.T) {
	var p Pool
	var audits []int
	for h := p.history(Test{}); h.served < 3000; h.served++ {
		if p.NeedsRepeat(Test{}, "") {
			audits = append(audits, h.served)
		}
	}
	require.Equal(t, []int{64, 512, 1536, 2560}, audits)
}

func TestALongUnusedServerIsEvictedIfItsBinaryHasAnother(t *testing.T) {
	var p Pool
	abandoned, ofOtherBinary := &pooled{key: startKey{start: "rare"}}, &pooled{key: startKey{binary: "b"}}
	require.Empty(t, p.put(abandoned, Test{}, true))
	require.Empty(t, p.put(ofOtherBinary, Test{}, true))
	p.now += maxUnused + 1
	require.Equal(t, []*pooled{abandoned}, p.put(&pooled{}, Test{}, true))
}

func TestManyTestsShareOneServerAndItsAudits(t *testing.T) {
	var p Pool
	p.Observe(Test{}, shm.Results{Started: 1}, 0)
	p.take(Request{})
	var audits []int
	for i := 1; i <= 4000; i++ {
		test := Test{Pattern: fmt.Sprint(i)}
		s, limit := p.take(Request{Test: test})
		require.Equal(t, maxFirstRunTime, limit)
		p.put(s, test, true)
		if p.NeedsRepeat(test, "") {
			audits = append(audits, i)
		}
	}
	require.Len(t, p.idle, 1)
	require.Equal(t, []int{8, 64, 512, 1536, 2560, 3584}, audits)
}

// An obstacle, here a call of C code, keeps a test from using a run server. It affects the binary's other tests only if
// the initialization of the process has caused it (Start.Own).
func TestOnlyAnUnshareableInitializationExcludesOtherTests(t *testing.T) {
	var p Pool
	a, b := Test{Pattern: "A"}, Test{Pattern: "B"}
	require.False(t, p.history(b).servable(), "no run has been observed yet")
	p.Observe(a, shm.Results{Started: 1, Start: shm.Start{Obstacle: shm.ObstacleC}}, 0)
	require.False(t, p.history(a).servable())
	require.True(t, p.history(b).servable())
	p.Observe(a, shm.Results{Started: 1, Start: shm.Start{Obstacle: shm.ObstacleC, Own: shm.ObstacleC}}, 0)
	require.False(t, p.history(b).servable())
}
