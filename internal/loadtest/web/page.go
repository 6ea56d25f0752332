package web

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"sync"
	"time"

	"github.com/windtunnel/windtunnel/internal/loadtest/report"
	"github.com/windtunnel/windtunnel/internal/loadtest/results"
)

// Page is a page that changes. It implements http.Handler: /events below it has the updates, and /change
// takes what its buttons send.
type Page struct {
	ended chan struct{} // closed by End

	mu         sync.Mutex
	source     Source
	final      bool      // the source does not change any more
	lastViewed time.Time // when somebody last looked at the page
	readers    int       // browsers that receive updates
	updated    time.Time
	body       []byte
	control    Control // nil if the page has no buttons
	key        string
}

// Source writes a page as it is now: the whole of it, or its content only.
type Source interface {
	WritePage(w io.Writer) error
	WriteBody(w io.Writer) error
}

// Result is a source that shows the state of a job.
type Result func() *results.Document

// WritePage implements Source.
func (r Result) WritePage(w io.Writer) error { return report.WriteLive(w, r()) }

// WriteBody implements Source.
func (r Result) WriteBody(w io.Writer) error { return report.WriteBody(w, r()) }

// List is a source that shows the jobs of a gate.
type List func() report.List

// WritePage implements Source.
func (l List) WritePage(w io.Writer) error { return report.WriteLiveJobs(w, l()) }

// WriteBody implements Source.
func (l List) WriteBody(w io.Writer) error { return report.WriteJobs(w, l()) }

// NewPage returns a page. However many browsers show it, its content is made at most once a second, and not at all
// while none does.
func NewPage(source Source) *Page {
	return &Page{source: source, lastViewed: time.Now(), ended: make(chan struct{})}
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

// Ended returns a channel that End closes.
func (p *Page) Ended() <-chan struct{} { return p.ended }

// Seen records that somebody is about to look at the page.
func (p *Page) Seen() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.lastViewed = time.Now()
}

// Unseen returns for how long nobody has looked at the page: 0 while a browser shows it.
func (p *Page) Unseen() time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.readers > 0 {
		return 0
	}
	return time.Since(p.lastViewed)
}

// addReaders counts browsers that receive updates.
func (p *Page) addReaders(n int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.readers += n
	p.lastViewed = time.Now()
}

// updateInterval is how often a page is updated.
const updateInterval = time.Second

// current returns the page's content, which all of its readers share.
func (p *Page) current() ([]byte, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.lastViewed = time.Now()
	if p.body != nil && (p.final || time.Since(p.updated) < updateInterval*9/10) {
		return p.body, nil
	}
	var body bytes.Buffer
	if err := p.source.WriteBody(&body); err != nil {
		return nil, err
	}
	p.body, p.updated = body.Bytes(), time.Now()
	return p.body, nil
}

// ServeHTTP implements http.Handler.
func (p *Page) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	switch r.URL.Path {
	case "/events":
		p.events(w, r)
		return
	case "/change":
		p.change(w, r)
		return
	}
	p.mu.Lock()
	p.lastViewed = time.Now()
	source, hasButtons := p.source, p.control != nil
	p.mu.Unlock()
	var page bytes.Buffer
	if err := source.WritePage(&page); err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.Header().Set("Cache-Control", "no-store")
	if hasButtons {
		w.Header().Set("X-Frame-Options", "SAMEORIGIN") // against clickjacking of the buttons
	}
	_, _ = w.Write(page.Bytes()) // the reader may be gone
}

// events sends the page's content every second, until the job has ended or the reader is gone.
func (p *Page) events(w http.ResponseWriter, r *http.Request) {
	p.addReaders(1)
	defer p.addReaders(-1)
	w.Header().Set("Content-Type", "text/event-stream")
	w.Header().Set("Cache-Control", "no-store")
	ticker := time.NewTicker(updateInterval)
	defer ticker.Stop()
	out := http.NewResponseController(w)
	for {
		ended := false
		select {
		case <-p.ended:
			ended = true
		default:
		}
		body, err := p.current()
		if err != nil {
			return
		}
		// A reader that has stopped reading must not hold the connection for ever.
		_ = out.SetWriteDeadline(time.Now().Add(10 * time.Second))
		if err := sendEvent(w, "page", body); err != nil {
			return
		}
		if ended {
			_ = sendEvent(w, "ended", nil)
			return
		}
		if out.Flush() != nil {
			return
		}
		select {
		case <-ticker.C:
		case <-p.ended:
		case <-r.Context().Done():
			select {
			case <-p.ended: // If the job has ended, too, still send its result.
			default:
				return
			}
		}
	}
}

// sendEvent writes a server-sent event. Each line of its data has a prefix of its own.
func sendEvent(w http.ResponseWriter, name string, data []byte) error {
	data = bytes.ReplaceAll(data, []byte("\r"), nil)
	data = bytes.ReplaceAll(data, []byte("\n"), []byte("\ndata: "))
	_, err := fmt.Fprintf(w, "event: %s\ndata: %s\n\n", name, data)
	return err
}
