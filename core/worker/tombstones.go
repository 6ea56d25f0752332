package worker

import (
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
)

// tombstones remember the attempts and jobs that must not start again, and how they ended. A run request may arrive
// after the end of its job, arrive twice, or come from a new manager that asks how the attempt ended. Tombstones
// outlive the attempt by more than a manager's restart or a delayed message takes, because nothing else distinguishes a
// late request from a new request. The worker's task "streams" owns them.
type tombstones struct {
	keep time.Duration
	list []tombstone
}

// tombstone records the end of a stream or, if it has no datacenter, of a whole job.
type tombstone struct {
	stream stats.Stream
	how    protocol.Running // the response to a later run request, which says how the attempt ended
	since  core.Instant
}

// maxTombstones bounds the tombstones; beyond it the oldest are forgotten.
const maxTombstones = 4096

func newTombstones(keep time.Duration) tombstones { return tombstones{keep: keep} }

func (t *tombstones) addJob(job string, now core.Instant) {
	t.add(stats.Stream{Job: job}, protocol.Running{}, now)
}

func (t *tombstones) add(stream stats.Stream, how protocol.Running, now core.Instant) {
	if _, found := t.find(stream); found {
		return
	}
	if len(t.list) == maxTombstones {
		t.list = slices.Delete(t.list, 0, 1)
	}
	t.list = append(t.list, tombstone{stream, how, now})
}

// find reports whether a stream has ended here, and how.
func (t *tombstones) find(stream stats.Stream) (how protocol.Running, ended bool) {
	i := slices.IndexFunc(t.list, func(s tombstone) bool { return s.stream == stream })
	if i < 0 {
		return how, false
	}
	return t.list[i].how, true
}

// jobHasEnded reports whether a job has ended here.
func (t *tombstones) jobHasEnded(job string) bool {
	_, ended := t.find(stats.Stream{Job: job})
	return ended
}

// expire removes the tombstones whose age exceeds keep.
func (t *tombstones) expire(now core.Instant) {
	old := 0
	for old < len(t.list) && now.Sub(t.list[old].since) > t.keep {
		old++
	}
	t.list = slices.Delete(t.list, 0, old)
}
