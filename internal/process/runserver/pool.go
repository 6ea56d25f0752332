package runserver

import (
	"cmp"
	"context"
	"errors"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
)

const (
	maxIdleBytes = 640 << 20 // the memory of all idle servers together; a single server may exceed it
	serverBytes  = 20 << 20  // the memory that a server needs beside the heap that its initialization uses
	maxDemands   = 4096      // number of startKeys whose requests are remembered
	maxUnused    = 2000      // a server unused for this many requests is closed if another server runs the same binary
)

// Pool has the run servers of one build. The zero value is ready, and safe for concurrent use. Close it.
type Pool struct {
	mu       sync.Mutex
	binaries map[string]*binaryHistory
	demands  map[startKey]demand
	idle     []*pooled // the least recently used first
	now      int       // a logical clock: the number of requests so far
	closed   bool
}

// startKey identifies a start: the initialization of a binary's packages and TestMain, which a server does only once.
// It is equal for requests that one server can serve.
type startKey struct {
	binary     string
	start      string        // Request.Start, which is equal for requests whose initialization is the same
	clockShift time.Duration // Request.ClockShift, or 0 if the start does not use the clock
	blocks     int           // Request.Blocks, the size of the coverage data
}

// demand has the times (values of Pool.now) of the last three requests for a start that found no server, the latest
// first.
type demand [3]int

// pooled is a server of the pool.
type pooled struct {
	server
	key   startKey
	bytes uint64 // an estimate of its memory
	used  int    // Pool.now at the server's latest run; 0 if the server is not started
}

// Serve executes a run in a server. After an error, which is ErrNoServer or a StoppedError, the run needs a new
// process.
func (p *Pool) Serve(ctx context.Context, r Request) (response Response, _ error) {
	s, limit := p.take(r)
	if s == nil {
		return response, ErrNoServer
	}
	if s.used == 0 {
		if err := s.start(ctx, r); err != nil {
			p.discard(ctx, s, r.Test, func(h *history) {
				// A short limit concerns only this run. Any other error is an obstacle, a reason not to use servers for
				// this binary.
				if !errors.Is(err, errTooLong) || r.Timeout >= maxRunTime {
					h.binary.obstacle = cmp.Or(h.binary.obstacle, err.Error())
				}
			})
			s.stopped.Crashed = errors.Is(err, io.EOF)
			return response, s.stopped
		}
	}
	response, err := s.run(ctx, r, min(r.Timeout, limit))
	stopped := s.stopped
	_, obstructed := errors.AsType[obstacleError](err)
	switch {
	// A run in a new process will show why it takes so long.
	case errors.Is(err, errTooLong) && min(r.Timeout, limit) < maxRunTime:
		p.discard(ctx, s, r.Test, func(h *history) { h.tooSlow = true })
	case err != nil && (!obstructed || !s.cleanUp()):
		p.discard(ctx, s, r.Test, func(h *history) { h.obstacle = cmp.Or(h.obstacle, err.Error()) })
	default:
		// ObstacleRank means that the run's schedule gives a priority to a goroutine of the initialization, so only
		// this run needs a new process. After any other obstacle, all runs of the test need one. The server remains for
		// the other tests.
		if obstructed && !errors.Is(err, obstacleError(shm.ObstacleRank)) {
			p.Exclude(r.Test, err.Error())
		}
		for _, evicted := range p.put(s, r.Test, err == nil) {
			evicted.close()
		}
	}
	if err != nil {
		return response, stopped
	}
	return response, nil
}

// discard closes a server that has failed. Unless the search was interrupted, it calls note to record the cause.
func (p *Pool) discard(ctx context.Context, s *pooled, test Test, note func(*history)) {
	s.close()
	p.mu.Lock()
	defer p.mu.Unlock()
	if ctx.Err() == nil {
		note(p.history(test))
	}
}

// take returns a server and the time limit of its run. The server is idle, or still has to be started, or is nil.
func (p *Pool) take(r Request) (*pooled, time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	h := p.history(r.Test)
	if p.closed || !h.servable() {
		return nil, 0
	}
	p.now++
	key := startKey{binary: r.Test.Binary, start: r.Start, blocks: r.Blocks}
	if h.binary.usesClock {
		key.clockShift = r.ClockShift
	}
	for at, s := range slices.Backward(p.idle) {
		if s.key == key {
			p.idle = slices.Delete(p.idle, at, at+1)
			return s, h.limit()
		}
	}
	if p.demands == nil || len(p.demands) >= maxDemands {
		p.demands = map[startKey]demand{}
	}
	earlier, s := p.demands[key], &pooled{key: key, bytes: serverBytes + h.binary.memory}
	p.demands[key] = demand{p.now, earlier[0], earlier[1]}
	// Start no server at the first request, because most starts are requested only once. In a full pool, also require
	// three requests since the oldest idle server was used; otherwise the new server would be evicted before its second
	// run.
	full := len(p.idle) > 0 && p.idleBytes()+s.bytes > maxIdleBytes
	if earlier[0] == 0 || full && earlier[len(earlier)-1] <= p.idle[0].used {
		return nil, 0
	}
	return s, h.limit()
}

// put makes a server idle, and returns the evicted servers, which the caller must close.
func (p *Pool) put(s *pooled, test Test, served bool) (evicted []*pooled) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if served {
		h := p.history(test)
		h.served++
		h.binary.served++
	}
	p.idle = slices.DeleteFunc(p.idle, func(other *pooled) bool {
		isStale := other.key.binary == s.key.binary && p.now-other.used > maxUnused
		if isStale {
			evicted = append(evicted, other)
		}
		return isStale
	})
	s.used, p.idle = p.now, append(p.idle, s)
	for len(p.idle) > 1 && p.idleBytes() > maxIdleBytes || len(p.idle) > 0 && p.closed {
		evicted = append(evicted, p.idle[0])
		p.idle = slices.Delete(p.idle, 0, 1)
	}
	return evicted
}

func (p *Pool) idleBytes() (sum uint64) {
	for _, s := range p.idle {
		sum += s.bytes
	}
	return sum
}

// Exclude makes all further runs of a test use new processes.
func (p *Pool) Exclude(test Test, reason string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	h := p.history(test)
	h.obstacle = cmp.Or(h.obstacle, reason)
}

// Close ends the idle servers now, and the busy servers after their runs. Servers also end when this process does.
func (p *Pool) Close() {
	p.mu.Lock()
	idle := p.idle
	p.idle, p.closed = nil, true
	p.mu.Unlock()
	for _, s := range idle {
		s.close()
	}
}
