package hosts

import (
	"net/http"
	"net/netip"
	"slices"
	"strconv"
	"sync"
	"time"
)

// target is the HTTP server to which the jobs send load. It responds to every request at once, and records it.
type target struct {
	mu       sync.Mutex
	arrivals []arrival
	fails    func(counter int) bool // is given the request's query parameter n; nil: no request fails
}

type arrival struct {
	at     time.Time
	sender netip.Addr
	job    string // the path, without its slash
	query  string // unique within a job
	failed bool
}

func (g *target) serveOn(h *host) {
	server := &http.Server{Handler: g}
	go server.Serve(h.listen(":8080"))
	h.t.Cleanup(func() { server.Close() })
}

func (g *target) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	g.mu.Lock()
	defer g.mu.Unlock()
	sender := netip.MustParseAddrPort(r.RemoteAddr).Addr()
	counter, _ := strconv.Atoi(r.URL.Query().Get("n"))
	fails := g.fails != nil && g.fails(counter)
	g.arrivals = append(g.arrivals, arrival{time.Now(), sender, r.URL.Path[1:], r.URL.RawQuery, fails})
	if fails {
		w.WriteHeader(http.StatusInternalServerError)
	}
}

func (g *target) failIf(fails func(counter int) bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.fails = fails
}

// arrivalsOf returns the requests of a job, in the order of their arrival.
func (g *target) arrivalsOf(job string) []arrival {
	g.mu.Lock()
	defer g.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(g.arrivals), func(a arrival) bool { return a.job != job })
}
