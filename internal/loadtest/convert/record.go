package convert

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/internal/base/redact"
)

const (
	// maxRecordedBodies limits the total size of the request bodies in a recording, which must fit into a job file
	// after quoting.
	maxRecordedBodies = 1 << 20
	// maxRecordedResponse is how many bytes of a response are kept. A running job searches no more than that for the
	// values that it extracts.
	maxRecordedResponse = 1 << 20
	// maxDrainTime is how long the end of a recording waits for requests in flight.
	maxDrainTime = 2 * time.Second
)

// Recorder is a reverse proxy on loopback that makes a job file of the requests which pass it.
type Recorder struct {
	target   *url.URL
	listener net.Listener
	options  HAROptions
	// keepHost makes the proxy forward the client's Host header unchanged. It is set once the service has shown that
	// its base URL is the address of the proxy.
	keepHost atomic.Bool

	mu       sync.Mutex // guards the fields below, and the writes to progress
	progress io.Writer
	entries  []entry
	contents []*responseBody // one for each entry
	bodies   int             // bytes in the bodies of all requests
	leftOut  map[string]int  // the number of requests, by reason
	ended    bool
}

// NewRecorder returns a proxy for the service at a URL. It listens on a loopback address, or on a free port if address
// is empty, and writes a line to progress for each request.
func NewRecorder(service, address string, options HAROptions, progress io.Writer) (*Recorder, error) {
	target, err := url.Parse(service)
	if err != nil || target.Host == "" || target.Scheme != "http" && target.Scheme != "https" {
		return nil, fmt.Errorf("--record %q: must be a URL that starts with http:// or https://", service)
	}
	if target.User != nil {
		return nil, errors.New("--record: the URL has credentials: let the client send them")
	}
	if options.Target != "" {
		if err := new(job).setTarget(options.Target); err != nil {
			return nil, err
		}
	}
	host, port, err := net.SplitHostPort(cmp.Or(address, ":0"))
	if host == "" || host == "localhost" {
		host = "127.0.0.1"
	}
	if err != nil || !net.ParseIP(host).IsLoopback() {
		return nil, fmt.Errorf("--listen %q: must be a loopback address, such as 127.0.0.1:8081", address)
	}
	listener, err := net.Listen("tcp", net.JoinHostPort(host, port))
	if err != nil {
		return nil, fmt.Errorf("--listen: %w", err)
	}
	return &Recorder{
		target: target, listener: listener, options: options, progress: progress, leftOut: map[string]int{},
	}, nil
}

// URL returns what clients use in place of the service's URL.
func (r *Recorder) URL() string {
	return "http://" + r.listener.Addr().String() + r.target.EscapedPath()
}

// origin returns the scheme and host of the service.
func (r *Recorder) origin() string { return r.target.Scheme + "://" + r.target.Host }

// Record forwards requests until ctx ends. It then waits a moment for the last responses, unless stopNow has ended too,
// and returns the job file for the recorded requests.
func (r *Recorder) Record(ctx, stopNow context.Context) (*File, error) {
	transport := newTransport()
	defer transport.CloseIdleConnections()
	server := &http.Server{
		Handler: proxy{r, transport}, ReadHeaderTimeout: time.Minute, ErrorLog: log.New(io.Discard, "", 0),
	}
	failed := make(chan error, 1)
	go func() { failed <- server.Serve(r.listener) }()
	select {
	case <-ctx.Done():
	case err := <-failed:
		r.printf("the proxy has ended: %v", err) // The requests recorded so far are still written.
	}
	drain, cancel := context.WithTimeout(stopNow, maxDrainTime)
	defer cancel()
	if server.Shutdown(drain) != nil {
		_ = server.Close() // Streams and long polls do not end by themselves.
	}
	return r.file()
}

func (r *Recorder) printf(format string, args ...any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.ended {
		fmt.Fprintf(r.progress, format+"\n", args...)
	}
}

// The reasons for which requests are left out.
const (
	noResponse   = "without a response"
	forStatic    = "for static files"
	reasonStream = "for WebSocket connections or streams of events"
)

// beyondSteps is the reason for leaving out the requests that exceed the maximum number of steps.
var beyondSteps = fmt.Sprintf("after the first %d, which are all that a workflow can have", load.MaxSteps)

// leaveOut counts a request that does not become a step.
func (r *Recorder) leaveOut(reason string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.leftOut[reason]++
}

// add records a request. It returns where the body of its response is to be written, or nil if it is left out.
func (r *Recorder) add(e entry) (content *responseBody) {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case r.ended:
	case r.options.NoStatic && e.Request.Method == http.MethodGet && e.isStatic():
		r.leftOut[forStatic]++
	case len(r.entries) == load.MaxSteps:
		if r.leftOut[beyondSteps] == 0 {
			fmt.Fprintf(r.progress, "a workflow has at most %d steps: later requests pass, but are not recorded\n",
				load.MaxSteps)
		}
		r.leftOut[beyondSteps]++
	default:
		if size := len(e.Request.PostData.Text); r.bodies+size > maxRecordedBodies {
			e.Request.PostData.Text = ""
			e.missing = "the body. A recording has 1 MiB for all of them. Save it as a file, and write body_file: FILE"
		}
		r.bodies += len(e.Request.PostData.Text)
		content = &responseBody{}
		r.entries, r.contents = append(r.entries, e), append(r.contents, content)
		fmt.Fprintf(r.progress, "%4d  %d %s %s\n", len(r.entries), e.Response.Status, e.Request.Method, e.shownPath())
	}
	return content
}

// responseBody keeps the body of a response, unless that is longer than maxRecordedResponse.
type responseBody struct {
	mu   sync.Mutex // guards the fields below: the recording may end while a response arrives
	size int
	data []byte
}

// Write implements io.Writer.
func (b *responseBody) Write(data []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.size += len(data)
	if b.size > maxRecordedResponse {
		b.data = nil
	} else {
		b.data = append(b.data, data...)
	}
	return len(data), nil
}

func (b *responseBody) text() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return string(b.data)
}

// shownPath returns the path of a request, without its query and its secrets.
func (e *entry) shownPath() string {
	_, address := cutOrigin(e.Request.URL)
	path, _, _ := strings.Cut(address, "?")
	return redact.New().Hide(path)
}

// file ends the recording, and returns its job file.
func (r *Recorder) file() (*File, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.ended = true
	j := &job{rate: "1/s", notes: []string{"Recorded from requests to " + r.origin() + "."}}
	for _, reason := range []string{noResponse, forStatic, reasonStream, beyondSteps} {
		if count := r.leftOut[reason]; count > 0 {
			j.notes = append(j.notes, fmt.Sprintf("Left out: %d requests %s.", count, reason))
		}
	}
	if len(r.entries) == 0 {
		return nil, errors.New(strings.Join(append([]string{"no request is recorded, so nothing is written."},
			j.notes[1:]...), " "))
	}
	for i, content := range r.contents {
		r.entries[i].Response.Content.Text = content.text()
	}
	slices.SortStableFunc(r.entries, func(a, b entry) int { return a.Started.Compare(b.Started.Time) })
	return j.convertEntries(r.entries, r.options, true)
}
