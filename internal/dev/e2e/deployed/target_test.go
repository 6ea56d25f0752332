package deployed

import (
	"io"
	"maps"
	"net"
	"net/http"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// targetURL is the address of the load's target. It is on the simulated node of the test itself, which has no faults.
const targetURL = "http://test:8080"

// target responds to every request at once, and counts the requests.
type target struct {
	mu     sync.Mutex
	byPath map[string]uint64
	first  map[string]time.Time     // when the first request of a path arrived
	begun  map[string]chan struct{} // closed when the first request of a path arrives
}

func newTarget(t *testing.T) *target {
	c := &target{byPath: map[string]uint64{}, first: map[string]time.Time{}, begun: map[string]chan struct{}{}}
	listener, err := net.Listen("tcp", ":8080")
	require.NoError(t, err)
	server := &http.Server{Handler: c}
	go func() { _ = server.Serve(listener) }()
	t.Cleanup(func() { _ = server.Close() })
	return c
}

func (c *target) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	begun := c.firstRequest(r.URL.Path)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.byPath[r.URL.Path]++
	if c.byPath[r.URL.Path] == 1 {
		c.first[r.URL.Path] = time.Now()
		close(begun)
	}
	_, _ = io.WriteString(w, `{"token": "t0k"}`)
}

func (c *target) counts() map[string]uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return maps.Clone(c.byPath)
}

func (c *target) total() (sum uint64) {
	for _, n := range c.counts() {
		sum += n
	}
	return sum
}

// firstRequest returns a channel that is closed when the first request of a path has arrived.
func (c *target) firstRequest(path string) chan struct{} {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.begun[path] == nil {
		c.begun[path] = make(chan struct{})
	}
	return c.begun[path]
}

// began returns when the first request of a path arrived, and the zero time if none has.
func (c *target) began(path string) time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.first[path]
}
