package cluster

import (
	"strings"
	"sync"
	"testing"
)

// turns gives the network of this process to one test at a time.
var turns struct {
	network sync.Mutex // held until the test has ended

	mu    sync.Mutex // guards owner and count
	owner string     // the name of the test; empty: none
	count int        // the number of clusters so far
}

// awaitClusterTurn waits until no other test has a cluster, and returns the number of this test's cluster, from 1.
func awaitClusterTurn(t testing.TB) int {
	t.Helper()
	turns.mu.Lock()
	owner := turns.owner
	turns.mu.Unlock()
	if owner != "" && strings.HasPrefix(t.Name()+"/", owner+"/") {
		t.Fatalf("cluster: %s has a cluster already: use that one, or call New in the subtests only", owner)
	}
	turns.network.Lock()
	turns.mu.Lock()
	defer turns.mu.Unlock()
	turns.owner = t.Name()
	turns.count++
	t.Cleanup(func() {
		turns.mu.Lock()
		defer turns.mu.Unlock()
		turns.owner = ""
		turns.network.Unlock()
	})
	return turns.count
}
