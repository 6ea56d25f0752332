package deployed

import (
	"context"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/loadtest/audit"
	"github.com/windtunnel/windtunnel/sim/cluster"
)

// Web handlers read the state of a gate, manager or worker from goroutines of their own. In the simulated scenarios
// only one task runs at a time, so a missing lock shows only here, where CI builds the nodes with the race detector.
func TestNodesAreObservedUnderFaults(t *testing.T) {
	const web, healthy, faulty = "--web=0.0.0.0:8090", 8 * time.Second, 6 * time.Second
	f := newFleet(t)
	f.startGate("gate", "--data=/data", "--results=/results", web)
	f.startManager("dc-a", "manager", web)
	f.startWorker("dc-a", "w1", "--cores=2", web)
	f.startWorker("dc-a", "w2", "--cores=2", web)
	time.Sleep(2 * time.Second)
	id := f.submit(steadyJob(healthy+faulty, "dc-a"))

	ctx, stop := context.WithCancel(t.Context())
	var observers sync.WaitGroup
	defer browser.CloseIdleConnections()
	defer observers.Wait()
	defer stop()
	pages := pagesOf(id)
	for i, url := range slices.Sorted(maps.Keys(pages)) {
		interval := 2*time.Second + time.Duration(i)*37*time.Millisecond // so that the readers drift apart
		read := func() string { return readPage(ctx, url) }
		observers.Go(func() { observe(ctx, t, url, pages[url], interval, read) })
	}
	observers.Go(func() {
		observe(ctx, t, "status", "RUNNING", 5*time.Second, func() string {
			output, _ := f.launch("status", id).awaitExit()
			return output
		})
	})

	for began := time.Now(); time.Since(began) < healthy; {
		for _, node := range []string{"gate", "manager", "gate", "w1", "gate"} {
			f.scrapeAtResume(ctx, node)
		}
	}
	f.Disturb(cluster.Crashes, cluster.Restarts, cluster.Pauses, cluster.Partitions, cluster.Cuts, cluster.SlowDisks)
	time.Sleep(faulty)
	f.Calm()
	r, output := f.awaitResult(id)
	require.NotNil(t, r, output)
	require.NoError(t, audit.CheckReceivedUnderFaults(r, f.target.total()))
	time.Sleep(3 * time.Second) // The gate stores the result.
	f.shutDown("w1", "w2", "manager", "gate")
}

// scrapes is the number of concurrent requests in scrapeAtResume.
const scrapes = 3

// browser keeps its connections, so that its requests reach a paused node without a handshake.
var browser = &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 2 * scrapes, DisableCompression: true}}

// scrapeAtResume pauses a node until both reports of load and requests for its metrics are waiting, so that it handles
// them concurrently when it resumes. Computing takes no virtual time, so the node would otherwise handle them one by
// one, and unrelated locks would hide any race from the detector.
func (f *fleet) scrapeAtResume(ctx context.Context, node string) {
	var requests sync.WaitGroup
	f.nodes[node].Pause()
	for range scrapes {
		requests.Go(func() { readPage(ctx, "http://"+node+":8090/metrics") })
		time.Sleep(100 * time.Millisecond)
	}
	f.nodes[node].Resume()
	requests.Wait()
}

// pagesOf returns the URLs that the nodes serve during a job, each with a text that it must show at some time.
func pagesOf(job string) map[string]string {
	const gate = "http://gate:8090"
	pages := map[string]string{
		gate + "/": job, gate + "/update": job, gate + "/results": "<html",
		gate + "/jobs/" + job: "steady", gate + "/jobs/" + job + "/update": "steady",
	}
	for _, node := range []string{"gate", "manager", "w1", "w2"} {
		pages["http://"+node+":8090/metrics"] = "windtunnel_"
		pages["http://"+node+":8090/readyz"] = "ready"
	}
	return pages
}

// observe reads until ctx ends. Faults may fail any read, but one of them must have returned the wanted text.
func observe(ctx context.Context, t *testing.T, what, want string, interval time.Duration, read func() string) {
	seen := false
	for ; ctx.Err() == nil; time.Sleep(interval) {
		text := read()
		seen = seen || strings.Contains(text, want)
	}
	if !seen {
		t.Errorf("%s has never shown %q", what, want)
	}
}

// readPage returns as much of a successful response as arrives within 3 s.
func readPage(ctx context.Context, url string) string {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	request, _ := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	response, err := browser.Do(request)
	if err != nil {
		return ""
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return ""
	}
	body, _ := io.ReadAll(response.Body)
	return string(body)
}
