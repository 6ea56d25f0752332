package cluster

import (
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/windtunnel/windtunnel/internal/control"
)

// Request is a request to a service, for SerialEquivalence and RetrySafety.
type Request struct {
	Name string // for reports
	// Send sends it and returns the response. An error means that it may or may not have taken effect.
	Send func() (response string, err error)
}

// HTTP returns a request whose response is the status code and the body. The codes 409, 429 and 500 or more are errors.
// A body that begins with { or [ is sent as JSON, any other as a form.
func HTTP(method, url, body string) Request {
	return Request{Name: strings.TrimSpace(method + " " + url + " " + body), Send: func() (string, error) {
		request, err := http.NewRequest(method, url, strings.NewReader(body))
		if err != nil {
			return "", err
		}
		request.Close = true
		request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		if strings.IndexAny(body, "{[") == 0 {
			request.Header.Set("Content-Type", "application/json")
		}
		response, err := (&http.Client{Timeout: time.Minute}).Do(request)
		if err != nil {
			return "", err
		}
		defer response.Body.Close()
		content, err := io.ReadAll(response.Body)
		code := response.StatusCode
		text := strings.TrimSpace(fmt.Sprintf("%d %s", code, content))
		if err == nil && (code == http.StatusConflict || code == http.StatusTooManyRequests || code >= 500) {
			return "", fmt.Errorf("status %s", text)
		}
		return text, err
	}}
}

// maxConcurrent is the most requests of SerialEquivalence: a failure takes two clusters for each of their orders.
const maxConcurrent = 4

// SerialEquivalence checks that two to four requests, sent at about the same time, give the responses and the table
// contents of some order in which they are sent one by one. That finds lost updates, write skew and double spending
// without an assertion. Use it in place of New.
//
// start starts the service and its databases, and returns the one whose tables in app are compared. It is called again
// for each serial order that is tried, with an empty cluster. Requests begin a second after it has returned, and the
// tables are read three seconds after the last response.
//
// A request that returns an error may be left out of the order. Values that differ between two runs of the same order
// are not compared, such as timestamps, random IDs and those of sequences.
func SerialEquivalence(t testing.TB, start func(*Cluster) *Postgres, requests ...Request) {
	t.Helper()
	s := &serviceCheck{c: New(t), start: start, requests: requests}
	if len(requests) < 2 || len(requests) > maxConcurrent {
		t.Fatalf("cluster: SerialEquivalence has %d requests, must have 2 to %d", len(requests), maxConcurrent)
	}
	s.begin()
	var mu sync.Mutex // guards ended and seen
	var ended []int
	var senders sync.WaitGroup
	seen := newSnapshot()
	spread := time.Millisecond << rand.N(6) // requests of few statements overlap only if they begin close together
	for i, request := range requests {
		senders.Go(func() {
			time.Sleep(rand.N(spread))
			response, err := request.Send()
			mu.Lock()
			defer mu.Unlock()
			ended = append(ended, i)
			seen.addResponse(i, response, err)
		})
	}
	senders.Wait()
	s.judge("serial equivalence", "concurrently", seen, permutations(ended))
}

// maxRetries is how often RetrySafety repeats a request: a service may fail once for each dead connection in its pool.
const maxRetries = 10

// RetrySafety checks that a request that fails and is repeated has the effect of one request. It sends the requests one
// by one, under Cuts and Crashes, and repeats each that returns an error. The tables must then be those of a run
// without faults. That finds double charges, also by retries within the service. Responses are not compared; otherwise
// it works as SerialEquivalence does.
func RetrySafety(t testing.TB, start func(*Cluster) *Postgres, requests ...Request) {
	t.Helper()
	s := &serviceCheck{c: New(t), start: start, requests: requests}
	if len(requests) == 0 {
		t.Fatal("cluster: RetrySafety has no requests")
	}
	s.begin()
	seen, order := newSnapshot(), []int{}
	for i, request := range requests {
		s.c.Disturb(Cuts, Crashes)
		_, err := request.Send()
		s.c.Calm()
		for retry := 0; err != nil && retry < maxRetries; retry++ {
			time.Sleep(startTime)
			_, err = request.Send()
		}
		if err != nil {
			seen.failed[i] = err
		}
		order = append(order, i)
	}
	s.judge("retry safety", "with faults and retries", seen, [][]int{order})
}

// The virtual time that a service has to start, and to finish its work in the background.
const (
	startTime  = time.Second
	settleTime = 3 * time.Second
)

// serviceCheck is one run of SerialEquivalence or RetrySafety.
type serviceCheck struct {
	c        *Cluster
	start    func(*Cluster) *Postgres
	requests []Request
	db       *Postgres // of the latest cluster
	initial  snapshot  // before any request
}

// begin starts the service for the requests that are judged.
func (s *serviceCheck) begin() {
	s.c.t.Helper()
	s.setReporting(control.Mute)
	s.startService()
	s.initial = newSnapshot()
	s.initial.addTables(s.db)
	s.setReporting(control.Unmute)
}

func (s *serviceCheck) startService() {
	s.c.t.Helper()
	s.db = s.start(s.c)
	if s.db == nil {
		s.c.t.Fatal("cluster: the function that starts the service must return its database")
	}
	time.Sleep(startTime)
}

func (s *serviceCheck) setReporting(action control.Action) {
	s.c.t.Helper()
	s.c.do(control.Request{Action: action, Guest: &control.Guest{}})
}

// judge fails the test under a name unless one of the orders explains what was seen. how says how that came about.
func (s *serviceCheck) judge(name, how string, seen snapshot, orders [][]int) {
	s.c.t.Helper()
	time.Sleep(settleTime)
	s.setReporting(control.Mute)
	defer s.setReporting(control.Unmute)
	seen.addTables(s.db)
	if s.initial.differences(seen, nil) == nil {
		s.requireEffect(orders[0])
	}
	var message strings.Builder
	for i, request := range s.requests {
		fmt.Fprintf(&message, "request %d: %s\n", i+1, request.Name)
		if seen.failed[i] != nil {
			fmt.Fprintf(&message, "  has failed: %.200s\n", seen.failed[i])
		}
	}
	const maxShown = 3
	for i, order := range withoutFailed(orders, seen.failed) {
		serial := s.runSerially(order, false)
		if seen.differences(serial, nil) == nil {
			return
		}
		differences := seen.differences(serial, serial.volatile(s.runSerially(order, true)))
		if differences == nil {
			return
		}
		for _, d := range differences[:min(len(differences), maxShown)] {
			if i < maxShown {
				fmt.Fprintf(&message, "%s: %s %s, but %s %s\n", d.subject, d.own, how, d.other, describeOrder(order))
			}
		}
	}
	s.c.broken(name+" in "+s.c.t.Name(), message.String())
	s.c.t.FailNow()
}

// requireEffect ends a test whose requests never change anything, which would pass whatever the service does.
func (s *serviceCheck) requireEffect(order []int) {
	s.c.t.Helper()
	serial := s.runSerially(order, false)
	if s.initial.differences(serial, nil) != nil {
		return
	}
	var responses strings.Builder
	for _, i := range order {
		fmt.Fprintf(&responses, "\n%s: %.200s", s.requests[i].Name, serial.response(i))
	}
	s.c.t.Fatalf("cluster: the requests change no table of %s, so there is nothing to check:%s", s.db.name, &responses)
}

// shiftSequences makes the values that come from sequences differ from those of another run.
const shiftSequences = `SELECT setval(name, nextval(name) + 1000) FROM (
	SELECT format('%I.%I', schemaname, sequencename)::regclass AS name FROM pg_sequences
	WHERE increment_by > 0 AND max_value - coalesce(last_value, start_value)::numeric > 10000 OFFSET 0) sequences`

// runSerially sends requests one by one to a new cluster.
func (s *serviceCheck) runSerially(order []int, shifted bool) snapshot {
	s.c.t.Helper()
	s.c.do(control.Request{Action: control.Clear})
	s.startService()
	if shifted {
		s.db.Query(shiftSequences)
	}
	result := newSnapshot()
	for _, i := range order {
		response, err := s.requests[i].Send()
		result.addResponse(i, response, err)
	}
	time.Sleep(settleTime)
	result.addTables(s.db)
	return result
}

// permutations returns all orders of some requests, the given one first.
func permutations(order []int) (all [][]int) {
	if len(order) <= 1 {
		return [][]int{order}
	}
	for i, first := range order {
		for _, rest := range permutations(slices.Concat(order[:i], order[i+1:])) {
			all = append(all, append([]int{first}, rest...))
		}
	}
	return all
}

// withoutFailed returns the orders with and without each of the requests that have failed. Those without come first:
// most requests that fail have no effect.
func withoutFailed(orders [][]int, failed map[int]error) [][]int {
	for _, request := range orders[0] {
		if failed[request] == nil {
			continue
		}
		var shorter [][]int
		for _, order := range orders {
			order = slices.DeleteFunc(slices.Clone(order), func(i int) bool { return i == request })
			if !slices.ContainsFunc(shorter, func(known []int) bool { return slices.Equal(known, order) }) {
				shorter = append(shorter, order)
			}
		}
		orders = append(shorter, orders...)
	}
	return orders
}

func describeOrder(order []int) string {
	var numbers []string
	for _, i := range order {
		numbers = append(numbers, fmt.Sprint(i+1))
	}
	switch len(order) {
	case 0:
		return "without any request"
	case 1:
		return "after request " + numbers[0] + " alone"
	}
	return "in the order " + strings.Join(numbers, ", ")
}
