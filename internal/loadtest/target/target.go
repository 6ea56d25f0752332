package target

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"time"
)

// Config configures the target, a small HTTP server for load tests that reports what it has received.
type Config struct {
	Addr    string        // "host:port" to listen on; port 0 for any free port
	Latency time.Duration // from the request to its response: 0 to 1 m
	// Parallel is how many requests the target serves at a time, for Latency each: up to 10,000, or 0 for no limit.
	// Further requests wait.
	Parallel int
	// Fail is the share of requests that get the status 500: 0 to 1, exact to a millionth. They are spread evenly, so
	// that n requests have n * Fail failures, rounded down.
	Fail   float64
	JSON   string        // the body of every successful response; if empty, the text of the status
	Shop   bool          // respond as a small shop with a login and carts, instead
	Report string        // file to which the report is written while the target runs; may be empty
	Every  time.Duration // how often the report is replaced: 10 ms to 1 m; 0: 1 s
	Drain  time.Duration // how long to wait for requests in flight at the end: up to 1 m; 0: 5 s
	// Ready is called once, when the server listens and the first report is written; may be nil.
	Ready func(addr string)
}

func (c Config) validate() error {
	switch {
	case c.Addr == "":
		return fmt.Errorf("target: addr: empty: must be host:port")
	case c.Latency < 0 || c.Latency > time.Minute:
		return fmt.Errorf("target: latency: %v: must be 0 to 1m", c.Latency)
	case c.Parallel < 0 || c.Parallel > 10_000:
		return fmt.Errorf("target: parallel: %d: must be 0 (all) to 10000", c.Parallel)
	case c.Parallel > 0 && c.Latency == 0:
		return fmt.Errorf("target: parallel: %d: needs a latency: without one, no request waits", c.Parallel)
	case !(c.Fail >= 0 && c.Fail <= 1):
		return fmt.Errorf("target: fail: %v: must be 0 to 1", c.Fail)
	case c.JSON != "" && !json.Valid([]byte(c.JSON)):
		return fmt.Errorf("target: json: %q: must be JSON", c.JSON)
	case c.JSON != "" && c.Shop:
		return fmt.Errorf("target: json: the shop has responses of its own: leave out one of the two")
	case c.Every != 0 && (c.Every < 10*time.Millisecond || c.Every > time.Minute):
		return fmt.Errorf("target: every: %v: must be 0 (1s), or 10ms to 1m", c.Every)
	case c.Drain < 0 || c.Drain > time.Minute:
		return fmt.Errorf("target: drain: %v: must be 0 (5s) to 1m", c.Drain)
	}
	return nil
}

// Run serves until ctx ends, and returns the last report. It fails if a value is out of bounds, or if it cannot listen
// on the address. An error that matches ErrReport means that the returned report could not be written to its file.
func Run(ctx context.Context, config Config) (Report, error) {
	if err := config.validate(); err != nil {
		return Report{}, err
	}
	if config.Every == 0 {
		config.Every = time.Second
	}
	if config.Drain == 0 {
		config.Drain = 5 * time.Second
	}
	listener, err := net.Listen("tcp", config.Addr)
	if err != nil {
		return Report{}, fmt.Errorf("target: %w", err)
	}
	requests := newRecorder(listener.Addr().String(), config.Fail)
	if err := write(config.Report, requests.report(false)); err != nil {
		listener.Close()
		return Report{}, err
	}
	var opened unused // the connections that have had no request yet
	answers := &handler{
		requests: requests, json: config.JSON,
		queue: queue{serviceTime: config.Latency, slotFreeAt: make([]time.Time, config.Parallel)},
	}
	if config.Shop {
		answers.shop = newShop()
	}
	server := &http.Server{
		ConnState:         opened.watch,
		Handler:           answers,
		ReadHeaderTimeout: 10 * time.Second,
		ErrorLog:          log.New(io.Discard, "", 0), // closed connections are not errors of the target
	}
	server.RegisterOnShutdown(opened.close)
	served := make(chan error, 1)
	go func() { served <- server.Serve(listener) }()
	if config.Ready != nil {
		config.Ready(requests.addr)
	}
	// A report that cannot be written now may be writable later: only the last write must succeed.
	failed := watch(ctx, served, config.Every, func() { _ = write(config.Report, requests.report(false)) })
	last := requests.report(shutdown(server, config.Drain))
	if err := write(config.Report, last); failed == nil {
		failed = err
	}
	return last, failed
}

// watch calls save at every interval, until ctx ends or the server fails.
func watch(ctx context.Context, served <-chan error, every time.Duration, save func()) error {
	ticker := time.NewTicker(every)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case err := <-served:
			return fmt.Errorf("target: serve: %w", err)
		case <-ticker.C:
			save()
		}
	}
}

// shutdown shuts the server down, by force after drain, and reports whether nothing was left in flight.
func shutdown(server *http.Server, drain time.Duration) (idle bool) {
	ctx, cancel := context.WithTimeout(context.Background(), drain)
	defer cancel()
	if err := server.Shutdown(ctx); err != nil {
		_ = server.Close() // Serve returns the relevant error
		return false
	}
	return true
}
