package hosts

import (
	"net/http"
	"net/netip"
	"slices"
	"sync"
	"time"
)

// target responds to every request at once, and records it.
type target struct {
	mu       sync.Mutex
	arrivals []arrival
}

type arrival struct {
	at     time.Time
	sender netip.Addr
	job    string // the path, without its slash
	query  string // unique within a job
}

func (g *target) serveOn(h *host) {
	server := &http.Server{Handler: g}
	go server.Serve(h.listen(":8080"))
	h.t.Cleanup(func() { server.Close() })
}

func (g *target) ServeHTTP(_ http.ResponseWriter, r *http.Request) {
	g.mu.Lock()
	defer g.mu.Unlock()
	sender := netip.MustParseAddrPort(r.RemoteAddr).Addr()
	g.arrivals = append(g.arrivals, arrival{time.Now(), sender, r.URL.Path[1:], r.URL.RawQuery})
}

// arrivalsOf returns the requests of a job, in the order of their arrival.
func (g *target) arrivalsOf(job string) []arrival {
	g.mu.Lock()
	defer g.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(g.arrivals), func(a arrival) bool { return a.job != job })
}
