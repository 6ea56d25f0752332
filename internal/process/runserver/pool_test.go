package runserver

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
)

func TestStartsThatTakeTurnsDoNotEvictEachOther(t *testing.T) {
	var p Pool
	p.Observe(Test{}, shm.Results{Started: 1}, 0)
	started := 0
	ask := func(start int) bool {
		s := p.take(Request{Start: fmt.Sprint(start)})
		if s == nil {
			return false
		}
		if s.used == 0 {
			started++
		}
		p.put(s, true)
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
	require.LessOrEqual(t, len(p.demands), maxDemands)
}

func TestAuditsBecomeRareButNeverEnd(t *testing.T) {
	var p Pool
	var audits []int
	for h := p.history(Test{}); h.served < 3000; h.served++ {
		if p.NeedsRepeat(Test{}, "") {
			audits = append(audits, h.served)
		}
	}
	require.Equal(t, []int{8, 64, 512, 1536, 2560}, audits)
}

func TestServersOfAbandonedStartsEnd(t *testing.T) {
	var p Pool
	abandoned, ofOtherTest := &pooled{key: startKey{start: "rare"}}, &pooled{key: startKey{test: Test{Pattern: "B"}}}
	require.Empty(t, p.put(abandoned, true))
	require.Empty(t, p.put(ofOtherTest, true))
	p.now += maxUnused + 1
	require.Equal(t, []*pooled{abandoned}, p.put(&pooled{}, true))
}
