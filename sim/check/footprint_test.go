package check_test

import (
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/sim/check"
)

// A footprint has the sum of each integer or bool field and the length of each map, over all values that a server
// refers to. A value that is reachable in two ways, as newest is here, counts once. The further arguments of Footprint
// name types and fields to leave out.
func TestAFootprintSumsUpEachFieldOnce(t *testing.T) {
	type lease struct {
		cores uint32
		busy  bool
		since core.Instant
	}
	type pool struct {
		leases   map[string]*lease
		newest   *lease
		current  atomic.Pointer[lease]
		reserved atomic.Int64
		served   int
	}
	newest := &lease{2, true, 7}
	p := &pool{leases: map[string]*lease{"a": {1, false, 5}, "b": newest}, newest: newest, served: 9}
	p.current.Store(&lease{cores: 4})
	p.reserved.Store(100)
	require.Equal(t, map[string]int64{
		"len(check_test.pool.leases)": 2, "check_test.lease.cores": 7, "check_test.lease.busy": 1,
		"check_test.pool.reserved": 100,
	}, check.Footprint(p, "core.Instant", "check_test.pool.served"))
	require.Empty(t, check.Footprint(&pool{}))
}
