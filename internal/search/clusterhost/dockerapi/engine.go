package dockerapi

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"time"
)

// Engine is the simulated Docker daemon of one run.
type Engine struct {
	host  Host
	tasks scheduler

	containers  []*container
	networks    []*network
	execs       map[string]*execution
	ids         int // ids counts the things that have been given an ID.
	created     int // created counts the containers.
	portsChosen int // portsChosen counts the host ports that the engine has chosen.

	refused []Refused
	exits   []string // descriptions of the containers that have failed
}

// Refused is a Refusal with the time at which it first took place.
type Refused struct {
	What Refusal
	At   time.Time
}

// ReaperPort is the port of the simulated Ryuk, the container with which testcontainers cleans up.
const ReaperPort = 8080

// The responses imitate this release of Docker.
const (
	engineVersion = "27.5.1"
	apiVersion    = "1.47"
)

// maxReported is the number of refusals, and of exits, that an engine keeps.
const maxReported = 5

// New returns an engine without containers. Close it at the end of the run.
func New(host Host) *Engine {
	e := &Engine{host: host, tasks: scheduler{host: host}, execs: map[string]*execution{}}
	e.networks = []*network{{ID: e.newID(), Name: defaultNetwork, Driver: "bridge"}}
	return e
}

// Close abandons the requests that are in progress.
func (e *Engine) Close() { e.tasks.close() }

// Refused returns the first things that the engine has refused.
func (e *Engine) Refused() []Refused { return e.refused }

// Exits describes the first containers that have failed without being stopped or killed.
func (e *Engine) Exits() []string { return e.exits }

// Accept serves a connection to the API, and closes it after one request: an idle keep-alive connection would leave
// goroutines behind in the test.
func (e *Engine) Accept(client Peer) *Conn {
	conn := &Conn{tasks: &e.tasks, peer: client}
	e.tasks.spawn(func() {
		defer client.End()
		r := &request{conn: stream{conn}, input: bufio.NewReader(stream{conn})}
		if err := r.read(); !errors.Is(err, io.EOF) {
			e.respond(r, err)
		}
	})
	return conn
}

// AcceptReaper serves a connection to Ryuk. It acknowledges each line and removes nothing, since the run ends anyway.
func (e *Engine) AcceptReaper(client Peer) *Conn {
	conn := &Conn{tasks: &e.tasks, peer: client}
	e.tasks.spawn(func() {
		defer client.End()
		for lines := bufio.NewScanner(stream{conn}); lines.Scan(); {
			client.Send([]byte("ACK\n"))
		}
	})
	return conn
}

// respond handles a request, and responds with any error. err is the error of reading the request.
func (e *Engine) respond(r *request, err error) {
	if err == nil {
		err = e.route(r)
	}
	if err == nil {
		return
	}
	status := http.StatusInternalServerError
	if failure, ok := errors.AsType[statusError](err); ok {
		status = failure.status
	}
	if e.noteRefusal(err) {
		status = http.StatusNotImplemented // Clients do not retry this status.
	}
	r.replyJSON(status, struct {
		Message string `json:"message"`
	}{err.Error()})
}

// noteRefusal keeps an error if it is a Refusal, and reports whether it is.
func (e *Engine) noteRefusal(err error) bool {
	what, ok := errors.AsType[Refusal](err)
	known := slices.ContainsFunc(e.refused, func(r Refused) bool { return r.What == what })
	if ok && !known && len(e.refused) < maxReported {
		e.refused = append(e.refused, Refused{what, e.host.Now()})
	}
	return ok
}

var versionPrefix = regexp.MustCompile(`^/v(\d+\.\d+)`)

func (e *Engine) route(r *request) error {
	path := strings.TrimSuffix(versionPrefix.ReplaceAllString(r.URL.Path, ""), "/")
	collection, rest, _ := strings.Cut(strings.TrimPrefix(path, "/"), "/")
	name, action, _ := strings.Cut(rest, "/")
	switch call := r.Method + " " + path; {
	case call == "GET /_ping", call == "HEAD /_ping":
		r.reply(http.StatusOK, "text/plain", []byte("OK"))
	case call == "GET /version":
		r.replyJSON(http.StatusOK, struct {
			Version, MinAPIVersion, Os, Arch string
			APIVersion                       string `json:"ApiVersion"`
		}{engineVersion, "1.24", "linux", runtime.GOARCH, apiVersion})
	case call == "GET /info":
		r.replyJSON(http.StatusOK, struct{ ServerVersion, OperatingSystem, OSType, Name string }{
			engineVersion, "windtunnel", "linux", "windtunnel",
		})
	case call == "POST /build", call == "POST /session":
		return refuse("building an image from a Dockerfile")
	case call == "POST /containers/create":
		return e.create(r)
	case call == "GET /containers/json":
		return e.list(r)
	case collection == "images":
		return e.serveImages(r, rest)
	case collection == "networks" && name != "prune":
		return e.serveNetworks(r, name, action)
	case collection == "containers" && name != "prune":
		return e.serveContainer(r, name, action)
	case collection == "exec":
		return e.serveExec(r, name, action)
	default:
		return refuse("the endpoint %s", call)
	}
	return nil
}

func (e *Engine) serveContainer(r *request, name, action string) error {
	handle := map[string]func(*request, *container) error{
		"GET json": e.inspect, "GET logs": e.logs, "PUT archive": e.upload, "POST exec": e.createExec,
		"POST start": e.serveStart, "POST stop": e.serveStop, "POST restart": e.serveRestart, "POST kill": e.serveKill,
		"POST pause": e.servePause, "POST unpause": e.serveUnpause, "POST wait": e.serveWait, "DELETE ": e.serveRemove,
	}[r.Method+" "+action]
	if handle == nil {
		return refuse("the endpoint %s /containers/ID/%s", r.Method, action)
	}
	c, err := e.find(name)
	if err != nil {
		return err
	}
	return handle(r, c)
}

// newID returns an ID whose first digits are unique, because clients shorten IDs.
func (e *Engine) newID() string {
	e.ids++
	return strings.Repeat(fmt.Sprintf("c%07x", e.ids), 8)
}

// isNamed reports whether wanted is an object's name, its ID, or a prefix of its ID.
func isNamed(wanted, name, id string) bool {
	const distinct = 8
	return strings.TrimPrefix(wanted, "/") == name || len(wanted) >= distinct && strings.HasPrefix(id, wanted)
}

// orEmpty turns a nil list into an empty list, so that responses contain [] and not null.
func orEmpty[T any](list []T) []T { return append([]T{}, list...) }

func withProtocol(port string) string {
	number, protocol, _ := strings.Cut(port, "/")
	return number + "/" + cmp.Or(protocol, "tcp")
}
