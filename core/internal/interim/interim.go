// Package interim keeps the newest interim totals (measured.Interim) that a manager or a gate has received. Workers
// send these running totals while their regular reports are not acknowledged.
//
// A [Board] has one value for each stream, that is, for each worker's part of a workflow. A new value replaces the
// previous value. Workers repeat their totals every second for as long as they are needed, so a board forgets a job
// soon after its last totals, and is never stored.
//
// A board may lack the totals of some streams of a job, and the totals of different streams may end at different times.
package interim

import (
	"slices"
	"sync"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/wire"
	"github.com/windtunnel/windtunnel/internal/corelib/measured"
)

const (
	// keepFor is how long the totals of a job are kept after any of its streams has last sent totals. The totals of a
	// worker that has died meanwhile stay for as long as the totals of the other workers.
	keepFor = 3 * time.Second
	// The bounds of a Board.
	maxBytes, maxStreams = 64 << 20, 4096
)

// Board has the newest totals of each stream. The zero value is empty. It is safe for concurrent use.
type Board struct {
	mu             sync.Mutex //simvet:allow leaf lock: nothing waits or yields under it
	jobs           []*job
	bytes, streams int
}

type job struct {
	id          string
	first, last core.Instant // when the job's first and last totals arrived
	totals      []measured.Interim
	sizes       []int // the sizes of the totals, in bytes on the wire
}

// Put replaces the totals of a stream. It returns false if the board is full.
func (b *Board) Put(in *measured.Interim, now core.Instant) bool {
	size := len(wire.Marshal(in))
	b.mu.Lock()
	defer b.mu.Unlock()
	b.expire(now)
	if b.bytes+size > maxBytes || b.streams >= maxStreams {
		return false
	}
	at := slices.IndexFunc(b.jobs, func(j *job) bool { return j.id == in.Stream.Job })
	if at < 0 {
		at, b.jobs = len(b.jobs), append(b.jobs, &job{id: in.Stream.Job, first: now})
	}
	j := b.jobs[at]
	i := slices.IndexFunc(j.totals, func(x measured.Interim) bool { return x.Stream == in.Stream })
	if i < 0 {
		i, j.totals, j.sizes = len(j.totals), append(j.totals, *in), append(j.sizes, 0)
		b.streams++
	}
	b.bytes += size - j.sizes[i]
	j.totals[i], j.sizes[i], j.last = *in, size, now
	return true
}

// Since returns the totals of the jobs whose first totals arrived at least age ago.
func (b *Board) Since(age time.Duration, now core.Instant) (all []measured.Interim) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.expire(now)
	for _, j := range b.jobs {
		if now.Sub(j.first) >= age {
			all = append(all, j.totals...)
		}
	}
	return all
}

// Of returns the totals of a job.
func (b *Board) Of(id string, now core.Instant) []measured.Interim {
	return slices.DeleteFunc(b.Since(0, now), func(in measured.Interim) bool { return in.Stream.Job != id })
}

// Expire frees the totals that are too old. The other methods do so, too.
func (b *Board) Expire(now core.Instant) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.expire(now)
}

func (b *Board) expire(now core.Instant) {
	b.jobs = slices.DeleteFunc(b.jobs, func(j *job) bool {
		if now.Sub(j.last) <= keepFor {
			return false
		}
		for _, size := range j.sizes {
			b.bytes, b.streams = b.bytes-size, b.streams-1
		}
		return true
	})
}
