package observe

import (
	"context"
	"maps"
	"sync"
	"time"

	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/internal/loadtest/results"
)

const (
	maxReadings = 8                // concurrent reads of results
	maxReadTime = time.Minute      // for reading one result
	maxUnused   = time.Minute      // how long a headline is kept if nobody asks for it
	rereadAfter = 10 * time.Second // an incomplete result may be revised
)

// Headlines reads and caches the headline of each job in a list: the verdict and main figures in the job's row. It is
// safe for concurrent use.
type Headlines struct {
	gate  *client.Client
	slots chan struct{} // a semaphore that limits the concurrent reads from the gate

	mu   sync.Mutex // guards rows and their fields
	rows map[string]*row
}

// row is the cached headline of one job. A reading is one fetch of the job's result from the gate.
type row struct {
	headline   *results.Headline // nil until a reading has succeeded
	reading    chan struct{}     // closed when the last reading has ended
	busy       bool              // that reading has not ended
	validUntil time.Time         // until when headline is current
	final      bool              // headline is current for ever
	asked      time.Time         // when a caller last asked for the headline
	polls      polls             // the history of the job's status, which tells whether it is current
}

// NewHeadlines returns a reader of headlines. Nothing else may follow jobs with the client.
func NewHeadlines(gate *client.Client) *Headlines {
	return &Headlines{gate: gate, slots: make(chan struct{}, maxReadings), rows: map[string]*row{}}
}

// Of returns the headlines of some jobs. A headline that is not known when ctx ends is nil, and a later call may return
// it.
func (h *Headlines) Of(ctx context.Context, jobs []string) []*results.Headline {
	for _, reading := range h.startReadings(jobs) {
		select {
		case <-reading:
		case <-ctx.Done():
		}
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	all := make([]*results.Headline, len(jobs))
	for i, job := range jobs {
		if r := h.rows[job]; r != nil {
			all[i] = r.headline
		}
	}
	return all
}

// startReadings returns the readings to wait for.
func (h *Headlines) startReadings(jobs []string) (readings []chan struct{}) {
	h.mu.Lock()
	defer h.mu.Unlock()
	now := time.Now()
	for _, job := range jobs {
		if h.rows[job] == nil {
			h.rows[job] = &row{}
		}
		r := h.rows[job]
		if !r.busy && !r.final && !now.Before(r.validUntil) {
			r.reading, r.busy = make(chan struct{}), true
			go h.read(job, r)
		}
		r.asked, readings = now, append(readings, r.reading)
	}
	maps.DeleteFunc(h.rows, func(_ string, r *row) bool { return !r.busy && now.Sub(r.asked) > maxUnused })
	return readings
}

func (h *Headlines) read(job string, r *row) {
	h.slots <- struct{}{}
	defer func() { <-h.slots }()
	ctx, cancel := context.WithTimeout(context.Background(), maxReadTime)
	defer cancel()
	var d *results.Document
	status, err := h.gate.Status(ctx, job)
	if err == nil {
		d, err = Read(ctx, h.gate, status)
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	switch {
	case err != nil:
		r.headline = nil // Old figures would look current.
	case d.Live != nil: // the job is still running
		r.polls.record(time.Now(), status, nil, status)
		d.Live.Stale = r.polls.staleness(time.Now(), 0, jobOf(h.gate, status).criteria.Recording.Window)
		r.headline = new(d.Headline())
	default:
		r.headline, r.final, r.validUntil = new(d.Headline()), d.Complete, time.Now().Add(rereadAfter)
	}
	r.busy = false
	close(r.reading)
}
