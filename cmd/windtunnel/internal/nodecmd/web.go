package nodecmd

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/remote"
	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/gate"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/internal/base/version"
	"github.com/windtunnel/windtunnel/internal/loadtest/cluster"
	"github.com/windtunnel/windtunnel/internal/loadtest/criteria"
	"github.com/windtunnel/windtunnel/internal/loadtest/jobfile"
	"github.com/windtunnel/windtunnel/internal/loadtest/metrics"
	"github.com/windtunnel/windtunnel/internal/loadtest/report"
	"github.com/windtunnel/windtunnel/internal/loadtest/results"
	"github.com/windtunnel/windtunnel/internal/loadtest/series"
	"github.com/windtunnel/windtunnel/internal/loadtest/web"
)

// webFlag is the flag of nodes that can be looked at in a browser, and by Prometheus.
type webFlag struct {
	Web string `help:"Serve /metrics for Prometheus here, and a gate's jobs: PORT or HOST:PORT." placeholder:"ADDR"`

	access access
}

func (w *webFlag) check() error {
	if w.Web == "" {
		return nil
	}
	return remote.CheckAddress("--web", web.Address(w.Web))
}

// serve starts the web server for the nodes of this process, if --web is given. gateAt is the address of the gate among
// them.
func (w *webFlag) serve(c *remote.Process, gateAt core.Address, nodes ...*cluster.Node) (stop func(), err error) {
	if w.Web == "" {
		return func() {}, nil
	}
	process := metrics.Process{Version: version.String()}
	if c.Member != nil {
		process.CertificateEnds = c.Member.Ends
	}
	all := make([]metrics.Node, len(nodes))
	mux, pages := http.NewServeMux(), (*jobPages)(nil)
	for i, n := range nodes {
		all[i] = metrics.Of(process, n.Name(), n.Role())
		if g, is := n.Role().(*gate.Gate); is {
			pages = newJobPages(c, g, gateAt)
			pages.register(mux, w.access)
		}
	}
	mux.Handle("GET /metrics", w.access.forMonitoring(metrics.Handler(all...)))
	mux.Handle("GET /readyz", metrics.Ready(all...))
	mux.HandleFunc("GET /healthz", metrics.Alive)
	server, err := web.Start(web.Address(w.Web), mux)
	if err != nil {
		return nil, remote.StartFailure(err)
	}
	if pages == nil {
		c.Printf("see %smetrics\n", server.URL())
		return server.Stop, nil
	}
	c.Printf("see %s\n", server.URL())
	if remark := w.remark(); remark != "" {
		fmt.Fprintln(c.Err, "windtunnel:", remark)
	}
	return func() {
		server.Stop()
		pages.stop()
	}, nil
}

// remark returns what the operator should know about a gate's pages, or "".
func (w *webFlag) remark() string {
	switch hasLogins := w.access.logins() != nil; {
	case !hasLogins && !w.access.isOpen:
		return closedPages
	case hasLogins && !remote.IsLoopback(web.Address(w.Web)):
		return "warning: " + w.Web + " has no TLS, so passwords and results cross the network in the clear: put a " +
			"proxy with TLS in front of it"
	}
	return ""
}

// jobPages shows the jobs of a gate. A job is followed while somebody looks at its page, like by `windtunnel follow`.
type jobPages struct {
	console *remote.Process
	gate    *gate.Gate
	address core.Address
	ended   chan struct{}

	mu         sync.Mutex
	client     *client.Client // nil before the first page of a job
	stopClient func()
	open       map[string]jobPage   // by job
	lists      map[string]*web.Page // by viewer: one for each login at most
}

// jobPage is the page of a job, which may outlast the job at its gate.
type jobPage struct {
	*web.Page
	owner, team string
	// loaded is closed when the page has the result, if the job had ended before the page was opened; otherwise nil.
	loaded <-chan struct{}
}

// Bounds of the pages of a gate.
const (
	maxListed = 100              // jobs in the list: the newest
	maxOpen   = 32               // pages of jobs, each with its own recording
	maxUnseen = time.Minute      // how long a job is followed that nobody looks at
	maxLoad   = 10 * time.Second // how long a request waits for the result of a job that has ended
)

func newJobPages(c *remote.Process, g *gate.Gate, address core.Address) *jobPages {
	return &jobPages{
		console: c, gate: g, address: address, ended: make(chan struct{}), open: map[string]jobPage{},
		lists: map[string]*web.Page{}, stopClient: func() {},
	}
}

func (p *jobPages) register(mux *http.ServeMux, logins access) {
	list, job := logins.forViewers(p.showList), logins.forViewers(p.showJob)
	mux.Handle("GET /{$}", list)
	mux.Handle("GET /events", list)
	mux.Handle("GET /jobs/{job}", job)
	mux.Handle("GET /jobs/{job}/events", job)
	if p.gate.Results() != nil {
		mux.Handle("GET /results", logins.forViewers(p.showResults))
		mux.Handle("GET /results/{job}", logins.forViewers(p.showResult))
	}
}

func (p *jobPages) showList(w http.ResponseWriter, r *http.Request, viewer string) {
	p.mu.Lock()
	if p.lists[viewer] == nil {
		p.lists[viewer] = web.NewPage(web.List(func() report.List { return p.list(viewer) }))
	}
	list := p.lists[viewer]
	p.mu.Unlock()
	list.ServeHTTP(w, r)
}

func (p *jobPages) showJob(w http.ResponseWriter, r *http.Request, viewer string) {
	id := r.PathValue("job")
	page, err := p.page(id, viewer)
	if err != nil {
		http.Error(w, err.Error(), http.StatusNotFound)
		return
	}
	if page.loaded != nil {
		select {
		case <-page.loaded:
		case <-r.Context().Done():
		case <-time.After(maxLoad):
		}
	}
	http.StripPrefix("/jobs/"+id, page).ServeHTTP(w, r)
}

// results returns the kept results that a viewer may see.
func (p *jobPages) results(viewer string) []protocol.KeptResult {
	return slices.DeleteFunc(p.gate.Results().List(), func(kept protocol.KeptResult) bool {
		return !p.gate.MaySee(viewer, kept.Owner, kept.Team)
	})
}

func (p *jobPages) showResults(w http.ResponseWriter, r *http.Request, viewer string) {
	showPage(w, func(out io.Writer) error { return report.WriteRuns(out, r.FormValue("name"), p.results(viewer)) })
}

// showResult shows the result of a job that has ended, maybe long ago.
func (p *jobPages) showResult(w http.ResponseWriter, r *http.Request, viewer string) {
	job := r.PathValue("job")
	file, _, ok := p.gate.Results().Read(job)
	if !ok || !slices.ContainsFunc(p.results(viewer), func(kept protocol.KeptResult) bool { return kept.Job == job }) {
		http.Error(w, fmt.Sprintf("this gate has no result of job %q", job), http.StatusNotFound)
		return
	}
	showPage(w, func(out io.Writer) error {
		document, err := results.Parse(job, file)
		if err != nil {
			return err
		}
		return report.Write(out, document)
	})
}

func showPage(w http.ResponseWriter, write func(io.Writer) error) {
	var page bytes.Buffer
	if err := write(&page); err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.Header().Set("Cache-Control", "no-store")
	_, _ = w.Write(page.Bytes()) // the reader may be gone
}

func (p *jobPages) stop() {
	close(p.ended)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.stopClient()
}

// list returns the newest jobs that a viewer may see, the last one first, and the datacenters.
func (p *jobPages) list(viewer string) report.List {
	jobs := p.gate.JobsFor(viewer, maxListed)
	slices.Reverse(jobs)
	out := make([]report.Job, len(jobs))
	for i := range jobs {
		s := &jobs[i].Status
		requests, _, planned := s.InRequests()
		out[i] = report.Job{
			ID: s.Job, Name: jobs[i].Name, State: s.State.String(), Place: s.Place, Elapsed: s.Elapsed,
			Planned: planned, Requests: requests.Sent(), Errors: requests.Errors(), Message: s.Message,
			Client: jobs[i].Owner,
		}
		if l := &jobs[i].Measures.Latency; l.Count() > 0 {
			out[i].P50, out[i].P99 = milliseconds(l, 0.5), milliseconds(l, 0.99)
		}
	}
	list := report.List{Jobs: out, StandsBy: p.gate.StandsBy(), Keeps: p.gate.Results() != nil}
	for _, d := range p.gate.Datacenters() {
		manager, _, _ := strings.Cut(string(d.Manager), "#") // a name, and a number for its process
		list.Datacenters = append(list.Datacenters, report.Datacenter{
			Name: d.Name, Manager: manager, Cores: d.Cores, Free: d.Free, Leaving: d.Leaving,
		})
	}
	return list
}

func milliseconds(s *stats.Sketch, quantile float64) *float64 {
	ms := float64(s.Quantile(quantile)) / float64(time.Millisecond)
	return &ms
}

// page returns the page of a job, and follows the job if nobody looked at it before. A job that the viewer may not
// see is like one that does not exist.
func (p *jobPages) page(id, viewer string) (jobPage, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if page, isOpen := p.open[id]; isOpen && p.gate.MaySee(viewer, page.owner, page.team) {
		page.Seen() // under the lock, so that follow cannot drop the page as unseen now
		return page, nil
	}
	job, known := p.gate.Job(id)
	switch {
	case !known && p.gate.StandsBy() != "":
		return jobPage{}, fmt.Errorf("this gate stands by, and has no jobs: %s", p.gate.StandsBy())
	case !known || !p.gate.MaySee(viewer, job.Owner, job.Team):
		return jobPage{}, fmt.Errorf("this gate has no job %q", id)
	case len(p.open) == maxOpen:
		return jobPage{}, fmt.Errorf(
			"the pages of %d jobs are open, the most at once: close one and wait a minute", maxOpen)
	}
	return p.openPage(id, job)
}

// openPage begins to follow a job. Called under the lock. The gate may forget the job meanwhile: then the page says so.
func (p *jobPages) openPage(id string, job gate.JobReport) (jobPage, error) {
	if p.client == nil {
		gateClient, stop, err := p.console.StartClient(p.address, p.console.Logger(false), 0)
		if err != nil {
			return jobPage{}, errors.New("the job cannot be followed: " + err.Error())
		}
		p.client, p.stopClient = gateClient.Client, stop
	}
	judged, err := criteria.OfFollowed(job.Status, nil, jobfile.ThresholdsOf)
	if err != nil { // A client of a newer version has submitted the job. Show the page without thresholds.
		judged = criteria.Criteria{}
	}
	recorder := series.New(judged.Recording)
	session := p.client.AttachWith(id, 0, func(s *client.Session) {
		_, err = s.Subscribe("series", recorder.Callbacks())
	})
	if err != nil {
		session.Close()
		return jobPage{}, err
	}
	started := time.Now().Add(-p.age(id, job.Status))
	state := web.StateOf(p.client, session, job.Name, job.Status, started, judged, recorder)
	page := jobPage{Page: web.NewPage(state), owner: job.Owner, team: job.Team}
	if job.Status.State.Terminal() {
		page.loaded = page.Ended()
	}
	p.open[id] = page
	go p.follow(id, session, recorder, page.Page, func(err error) {
		last := state()
		if err != nil {
			last.Message = remote.GateFailure(p.address, err).Error()
		}
		page.End(last)
	})
	return page, nil
}

// age returns the time since a job was accepted. The elapsed time in its status stands still from its end on.
func (p *jobPages) age(id string, status protocol.JobStatus) time.Duration {
	if status.State.Terminal() {
		for _, ended := range p.gate.EndedJobs() {
			if ended.ID == id {
				return ended.Age
			}
		}
	}
	return status.Elapsed
}

// follow calls end when the job has its result or will have none. It stops following the job when nobody looks at its
// page any more.
func (p *jobPages) follow(id string, s *client.Session, recorder *series.Recorder, page *web.Page, end func(error)) {
	defer s.Close()
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	failed := make(chan error, 1)
	go func() {
		if _, err := s.Wait(ctx); err != nil {
			failed <- err
		}
	}()
	ended := recorder.Ended()
	ticker := time.NewTicker(maxUnseen / 6)
	defer ticker.Stop()
	for {
		select {
		case <-p.ended:
			return
		case err := <-failed: // there will be no result
			failed, ended = nil, nil
			end(err)
		case <-ended:
			failed, ended = nil, nil
			end(nil)
		case <-ticker.C:
			if p.forgetUnseen(id, s, page) {
				return
			}
		}
	}
}

// forgetUnseen forgets a page that nobody has looked at for a while. Who asks for the job from now on gets a new page:
// the old one no longer changes.
func (p *jobPages) forgetUnseen(id string, s *client.Session, page *web.Page) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if page.Unseen() <= maxUnseen {
		return false
	}
	s.Close() // under the lock, or a new page of the job would reuse this session
	delete(p.open, id)
	return true
}
