package guided

import (
	"net/http"
	"net/http/httptest"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// serve returns a function that calls another one through HTTP, beside a goroutine that counts the requests.
func serve(t *testing.T, handle func(path string)) (get func(path string)) {
	requests := make(chan string, 8)
	var counter sync.WaitGroup
	counter.Go(func() {
		for range requests {
		}
	})
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		requests <- r.URL.Path
		handle(r.URL.Path)
	}))
	t.Cleanup(func() {
		server.Close()
		close(requests)
		counter.Wait()
	})
	return func(path string) {
		if response, err := server.Client().Get(server.URL + path); err == nil {
			response.Body.Close()
		}
	}
}

// amidTraffic requests /rare after other requests, while something else begins with the first of these.
func amidTraffic(get func(string), meanwhile func()) {
	for range 10 {
		get("/")
	}
	var other sync.WaitGroup
	other.Go(meanwhile)
	for _, path := range []string{"/", "/", "/", "/rare", "/"} {
		get(path)
	}
	other.Wait()
}

func audit(t *testing.T, fixed bool) {
	a := &Account{Fixed: fixed}
	amidTraffic(serve(t, func(path string) {
		if a.Add(2); path == "/rare" {
			a.Audit()
		}
	}), func() { a.Add(-30) })
	if balance := a.Add(0); balance != 0 {
		t.Fatalf("the balance is %d", balance)
	}
}

func TestAuditBug(t *testing.T)   { audit(t, false) }
func TestAuditFixed(t *testing.T) { audit(t, true) }

func release(t *testing.T, fixed bool) {
	busy, closing := NewSession(fixed), NewSession(fixed)
	amidTraffic(serve(t, func(path string) {
		if busy.Use(); path == "/rare" {
			closing.Use()
		}
	}), func() { closing.Close() })
	if n := closing.Released.Load(); n != 1 {
		t.Fatalf("released %d times", n)
	}
}

func TestReleaseBug(t *testing.T)   { release(t, false) }
func TestReleaseFixed(t *testing.T) { release(t, true) }

func TestSleeps(t *testing.T) {
	var done atomic.Bool
	go func() { done.Store(true) }()
	time.Sleep(50 * time.Millisecond)
	if !done.Load() {
		t.Fatal("it has not finished")
	}
}

// A delay beside a goroutine that never waits must not use up the steps that the test may have.
func TestPollerFixed(t *testing.T) {
	a, stop := &Account{}, make(chan struct{})
	var poller sync.WaitGroup
	poller.Go(func() {
		for {
			select {
			case <-stop:
				return
			default:
			}
		}
	})
	for range 20 {
		a.Add(1)
	}
	close(stop)
	poller.Wait()
}
