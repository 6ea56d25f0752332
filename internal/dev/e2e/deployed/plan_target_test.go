package deployed

import (
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/e2e/deployed/oracle"
	"github.com/windtunnel/windtunnel/internal/dev/e2e/deployed/plan"
)

// planTargetURL is on the machine of the test, which no fault hits.
const planTargetURL = "http://test:8081"

// maxQueueWait is the queueing time, in seconds, beyond which a target with a limited capacity refuses a request. So no
// response ends near the client's timeout, where the log could not tell whether the response has arrived in time.
const maxQueueWait = 2.0

// planTarget is the HTTP server under load. It behaves as the plan of an end-to-end test says, and logs each request.
// Its times are in seconds.
type planTarget struct {
	server *http.Server
	now    func() float64
	nodes  map[string]string // by IP address

	mu     sync.Mutex
	plan   plan.Plan
	log    []oracle.Request
	freeAt float64 // when the queue will be empty
}

func newPlanTarget(t *testing.T, nodes []string, now func() float64) *planTarget {
	target := &planTarget{now: now, nodes: map[string]string{}}
	for _, name := range nodes {
		addresses, err := net.LookupHost(name)
		require.NoError(t, err)
		target.nodes[addresses[0]] = name
	}
	listener, err := net.Listen("tcp", ":8081")
	require.NoError(t, err)
	target.server = &http.Server{Handler: target}
	go func() { _ = target.server.Serve(listener) }()
	t.Cleanup(func() { _ = target.server.Close() })
	return target
}

// follow empties the log, and makes the target follow a plan.
func (t *planTarget) follow(p plan.Plan) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.plan, t.log = p, nil
}

func (t *planTarget) requests() []oracle.Request {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.Clone(t.log)
}

// decide decides what happens to a request, and logs it. It sets r.Target to the target's behavior, such as plan.Slow,
// or plan.Moves for a redirect. hasMoved says that the request follows a redirect.
func (t *planTarget) decide(r oracle.Request, hasMoved bool) oracle.Request {
	t.mu.Lock()
	defer t.mu.Unlock()
	r.At, r.Took = t.now(), plan.QuickTime
	first := r.At
	if len(t.log) > 0 {
		first = t.log[0].At
	}
	for _, e := range t.plan.Episodes {
		if e.Covers(r.Workflow, r.Step, r.At-first) && (e.Target != plan.Moves || !hasMoved) {
			r.Target = e.Target
		}
	}
	switch wait := max(t.freeAt-r.At, 0); {
	case r.Target == plan.Slow:
		r.Took = plan.SlowTime
	case r.Target == plan.Hangs:
		r.Took = plan.Timeout
	case r.Target != plan.Healthy || t.plan.Capacity == 0:
	case wait > maxQueueWait:
		r.Target = plan.Fails
	default:
		r.Took = wait + 1/t.plan.Capacity
		t.freeAt = r.At + r.Took
	}
	t.log = append(t.log, r)
	return r
}

// crash closes the server, which also ends the requests that it is working on.
func (t *planTarget) crash() {
	t.mu.Lock()
	defer t.mu.Unlock()
	for i := range t.log {
		if r := &t.log[i]; r.At+r.Took > t.now() {
			r.Target, r.Took = plan.Crashes, t.now()-r.At
		}
	}
	_ = t.server.Close()
}

func (t *planTarget) ServeHTTP(w http.ResponseWriter, in *http.Request) {
	path := strings.Split(in.URL.Path, "/")
	host, _, _ := net.SplitHostPort(in.RemoteAddr)
	r := oracle.Request{Workflow: path[1], Step: path[2], Iteration: path[3], Node: t.nodes[host]}
	r = t.decide(r, len(path) > 4)
	if r.Target == plan.Hangs {
		<-in.Context().Done()
		return
	}
	time.Sleep(seconds(r.Took))
	switch r.Target {
	case plan.Healthy, plan.Slow:
		w.Header().Set("X-Page", "shop")
		_, _ = io.WriteString(w, `{"token": "t0k", "page": "Welcome"}`)
	case plan.Drops:
		panic(http.ErrAbortHandler)
	case plan.Crashes:
		t.crash()
	default:
		w.Header().Set("Location", in.URL.Path+"/moved")
		statuses := map[plan.Behavior]int{plan.Fails: 500, plan.Busy: 503, plan.Garbles: 203, plan.Moves: 302}
		w.WriteHeader(statuses[r.Target])
		_, _ = io.WriteString(w, `{"token": "t0k", "errors": ["Exception"]}`)
	}
}
