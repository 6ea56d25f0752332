// Package service surrounds the code under test with what an HTTP service has: middleware, a background goroutine
// and other requests. A blind search spends nearly all its delays there.
package service

import (
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// Service is a server with its client.
type Service struct {
	mux    *http.ServeMux
	server *httptest.Server
	ids    atomic.Int64
	slots  chan struct{}
	logger *log.Logger

	mu        sync.Mutex
	latencies []time.Duration
}

// Start starts a service that ends with the test.
func Start(t *testing.T) *Service {
	s := &Service{mux: http.NewServeMux(), slots: make(chan struct{}, 32), logger: log.New(struct{ io.Writer }{io.Discard}, "", 0)}
	s.Handle("status", func(string) any { return s.ids.Load() })
	s.server = httptest.NewServer(s.mux)
	stop := make(chan struct{})
	var exporter sync.WaitGroup
	exporter.Go(func() { s.export(stop) })
	t.Cleanup(func() {
		s.server.Close()
		close(stop)
		exporter.Wait()
	})
	return s
}

// export drains the metrics. It gives up after five seconds, so that a deadlock ends the run soon.
func (s *Service) export(stop chan struct{}) {
	for range 500 {
		select {
		case <-stop:
			return
		case <-time.After(10 * time.Millisecond):
		}
		s.mu.Lock()
		s.latencies = nil
		s.mu.Unlock()
	}
}

// Handle serves an operation with one argument.
func (s *Service) Handle(operation string, do func(argument string) any) {
	s.mux.HandleFunc("/"+operation+"/{argument}", func(w http.ResponseWriter, r *http.Request) {
		began, id := time.Now(), s.ids.Add(1)
		s.slots <- struct{}{}
		defer func() { <-s.slots }()
		fmt.Fprint(w, do(r.PathValue("argument")))
		s.logger.Println(id, r.URL)
		s.mu.Lock()
		defer s.mu.Unlock()
		s.latencies = append(s.latencies, time.Since(began))
	})
}

// Call returns the result of an operation, or the error.
func (s *Service) Call(operation string, argument any) string {
	response, err := s.server.Client().Get(fmt.Sprintf("%s/%s/%v", s.server.URL, operation, argument))
	if err != nil {
		return err.Error()
	}
	defer response.Body.Close()
	body, _ := io.ReadAll(response.Body)
	return string(body)
}

// Repeat does ordinary work several times, with requests of a monitor between them.
func (s *Service) Repeat(times int, work func(i int)) {
	for i := range times {
		work(i)
		if i%3 == 0 {
			s.Call("status", i)
		}
		time.Sleep(4 * time.Millisecond)
	}
}

// Concurrently runs functions at the same time, and waits for them.
func Concurrently(functions ...func()) {
	var running sync.WaitGroup
	for _, f := range functions {
		running.Go(f)
	}
	running.Wait()
}
