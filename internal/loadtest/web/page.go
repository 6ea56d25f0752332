package web

import (
	"bytes"
	"io"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/windtunnel/windtunnel/internal/loadtest/report"
	"github.com/windtunnel/windtunnel/internal/loadtest/results"
)

const (
	// updatePath, relative to a page, serves the page's next content. live.js of package report requests it.
	updatePath = "/update"
	// finalHeader marks the last update of a page.
	finalHeader = "Windtunnel-Final"
	// updateInterval is how often a page is updated.
	updateInterval = time.Second
)

// Page is a live HTML page of a job or of a list of jobs. It implements http.Handler: the path /update below the page
// serves its next content, and /change takes what its buttons send.
type Page struct {
	isBelowGateList bool          // this is the page of a job, below a gate's list
	ended           chan struct{} // closed by End

	viewed, polled atomic.Pointer[time.Time] // last request of any kind; last request for an update, or nil

	mu      sync.Mutex // guards the fields below; it is held while the source writes an update
	source  Source
	final   bool      // the source does not change any more
	updated time.Time // when body was rendered
	body    []byte    // the cached content of the latest update
	control Control   // nil if the page has no buttons
	key     string    // the secret that a browser needs for the buttons; empty if none
}

// Source writes a page as it is now: the whole of it, or its content only.
type Source interface {
	writePage(w io.Writer, ofGate bool) error
	writeBody(w io.Writer) error
}

// Result is a source that shows the state of a job.
type Result func() *results.Document

func (r Result) writePage(w io.Writer, ofGate bool) error {
	return report.WriteWith(w, r(), report.Options{Updated: true, OfGate: ofGate})
}

func (r Result) writeBody(w io.Writer) error { return report.WriteBody(w, r()) }

// List is a source that shows the jobs of a gate.
type List func() report.List

func (l List) writePage(w io.Writer, _ bool) error { return report.WriteLiveJobs(w, l()) }

func (l List) writeBody(w io.Writer) error { return report.WriteJobs(w, l()) }

// NewPage returns a page. However many browsers show it, its content is rendered at most once a second, and not at all
// while no browser shows it.
func NewPage(source Source) *Page {
	p := &Page{source: source, ended: make(chan struct{})}
	p.seen()
	return p
}

// Follow replaces the source.
func (p *Page) Follow(source Source) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.source = source
}

// End shows the final result from now on. It must be called at most once.
func (p *Page) End(result *results.Document) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.source, p.final, p.body = Result(func() *results.Document { return result }), true, nil
	close(p.ended)
}

// Linger gives the browsers that show the page a moment to fetch its result, before its server stops. It returns at
// once if no browser shows the page.
func (p *Page) Linger() {
	if polled := p.polled.Load(); polled != nil && time.Since(*polled) < 3*updateInterval {
		time.Sleep(updateInterval)
	}
}

// seen records that somebody looks at the page.
func (p *Page) seen() { p.viewed.Store(new(time.Now())) }

// unseen returns for how long nobody has looked at the page.
func (p *Page) unseen() time.Duration { return time.Since(*p.viewed.Load()) }

// ServeHTTP implements http.Handler.
func (p *Page) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	p.seen()
	switch r.URL.Path {
	case updatePath:
		p.update(w, r)
	case "/change":
		p.change(w, r)
	default:
		p.mu.Lock()
		source, hasButtons := p.source, p.control != nil
		p.mu.Unlock()
		if hasButtons {
			w.Header().Set("X-Frame-Options", "SAMEORIGIN") // against clickjacking of the buttons
		}
		respond(w, func(out io.Writer) error { return source.writePage(out, p.isBelowGateList) })
	}
}

// update sends the page's content after a second, or as soon as the job has ended. The server waits, and not the
// browser, which would slow down the timers of a tab in the background.
func (p *Page) update(w http.ResponseWriter, r *http.Request) {
	p.polled.Store(new(time.Now()))
	select {
	case <-time.After(updateInterval):
	case <-p.ended:
	case <-r.Context().Done():
	}
	respond(w, func(out io.Writer) error {
		p.mu.Lock()
		defer p.mu.Unlock()
		if p.body == nil || !p.final && time.Since(p.updated) >= updateInterval*9/10 {
			var body bytes.Buffer
			if err := p.source.writeBody(&body); err != nil {
				return err
			}
			p.body, p.updated = body.Bytes(), time.Now()
		}
		if p.final {
			w.Header().Set(finalHeader, "yes")
		}
		_, err := out.Write(p.body)
		return err
	})
}

// respond sends HTML, or the error of write and nothing else.
func respond(w http.ResponseWriter, write func(io.Writer) error) {
	var page bytes.Buffer
	if err := write(&page); err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.Header().Set("Cache-Control", "no-store")
	// A reader that has stopped reading must not hold the connection for ever.
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(time.Minute))
	_, _ = w.Write(page.Bytes()) // the reader may be gone
}
