package manager

import (
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/internal/jobclock"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
)

// Bounds on registrations.
const (
	maxWorkers = 4096
	maxCores   = 1 << 16 // per worker
)

// health is a worker's health, judged by its heartbeats.
type health string

const (
	live      health = "live"
	suspected health = "suspected" // gets no new work
	dead      health = "dead"      // its attempts are given up after the grace period
)

// member is one worker in one incarnation. The manager's task owns it.
type member struct {
	name        string
	address     core.Address // of this process, not of another with the same name
	incarnation uint64
	cores       uint32
	edition     uint32         // the latest version of the job format (protocol.Edition) that the worker understands
	held        uint32         // cores allocated to attempts; may exceed cores after a failover
	sharing     uint32         // attempts without a core of their own
	leaving     bool           // shutdown was requested: it gets no new work
	unreachable bool           // its connection has broken since its last heartbeat: it gets no new work
	removed     atomic.Bool    // it is no longer a member; read by tasks that call it
	unverified  []stats.Stream // streams that it reported as running, not yet checked against the jobs
	receivedAt  core.Instant   // when its last heartbeat arrived
	answeredAt  core.Instant   // when a heartbeat was last acknowledged; refused ones do not count
	// lastHeartbeat is the last acknowledged heartbeat. Requests to the worker echo its stamp, the worker's time of
	// sending, so other tasks read it, too.
	lastHeartbeat atomic.Pointer[jobclock.Arrival]

	health health

	reportedLeaving bool // its shutdown has been recorded for the gate; see absences

	clockOffSince core.Instant // since when its wall clock seems to be off; 0 if it does not
	clockReported bool         // the offset of its clock has been logged
}

// free returns how many cores are free.
func (x *member) free() uint32 { return x.cores - min(x.cores, x.held) }

// acceptsWork reports whether the worker may get new work.
func (x *member) acceptsWork() bool { return x.health == live && !x.leaving && !x.unreachable }

// canRun reports whether the worker may get new work that needs an edition.
func (x *member) canRun(edition uint32) bool { return x.acceptsWork() && x.edition >= edition }

// members are the workers, ordered by name.
type members []*member

func (m members) find(name string) *member {
	i, found := m.search(name)
	if !found {
		return nil
	}
	return m[i]
}

func (m members) search(name string) (int, bool) {
	return slices.BinarySearchFunc(m, name, func(x *member, name string) int {
		return strings.Compare(x.name, name)
	})
}

// healthAt returns a worker's health by the time since its last heartbeat. giveUp reports whether its attempts must be
// given up. c.Suspected, c.Dead and c.giveUp() are the lengths of silence at which these states begin.
func (c *Config) healthAt(silence time.Duration) (h health, giveUp bool) {
	switch {
	case silence >= c.giveUp():
		return dead, true
	case silence >= c.Dead:
		return dead, false
	case silence >= c.Suspected:
		return suspected, false
	default:
		return live, false
	}
}

// untilHealthDrops returns the time until the health of a worker that stays silent changes next.
func (c Config) untilHealthDrops(silence time.Duration) time.Duration {
	for _, bound := range []time.Duration{c.Suspected, c.Dead, c.giveUp()} {
		if silence < bound {
			return bound - silence
		}
	}
	return 0
}

// allocate distributes cores over the workers that accept work and have at least the given edition. It assigns one core
// at a time, in order of name, to spread a share as widely as possible. free returns how many cores a worker has
// available for the share. allocate returns nil if not all cores fit. It does not reserve them.
func (m members) allocate(cores, edition uint32, free func(*member) uint32) []protocol.Shard {
	got := make([]uint32, len(m))
	for left := cores; left > 0; {
		before := left
		for i, x := range m {
			if left > 0 && x.canRun(edition) && got[i] < free(x) {
				got[i]++
				left--
			}
		}
		if left == before {
			return nil
		}
	}
	var shards []protocol.Shard
	for i, x := range m {
		if got[i] > 0 {
			shards = append(shards, protocol.Shard{
				Shard: uint32(len(shards)), Cores: got[i], Worker: x.name, Incarnation: x.incarnation,
			})
		}
	}
	return shards
}

// tooOld returns a worker whose protocol edition is too old, if the workers that are new enough have too few cores in
// total. Otherwise it returns nil.
func (m members) tooOld(cores, edition uint32) (old *member) {
	for _, x := range m {
		if x.edition < edition {
			old = x
		} else {
			cores -= min(cores, x.cores)
		}
	}
	if cores == 0 {
		return nil
	}
	return old
}

// spare picks a worker that accepts new work and has at least the given protocol edition, or returns nil. It prefers
// the most free cores or, if no core is free, the least load per core. Ties go to the first name.
func (m members) spare(edition uint32) *member {
	var best *member
	for _, x := range m {
		if x.canRun(edition) && (best == nil || x.hasMoreRoom(best)) {
			best = x
		}
	}
	return best
}

// hasMoreRoom reports whether more load fits on the worker than on another one.
func (x *member) hasMoreRoom(than *member) bool {
	if x.free() > 0 || than.free() > 0 {
		return x.free() > than.free()
	}
	return uint64(x.held+x.sharing)*uint64(than.cores) < uint64(than.held+than.sharing)*uint64(x.cores)
}

// capacity returns the cores of all workers, and the free cores of the workers that may get new work.
func (m members) capacity() (cores, free uint32) {
	for _, x := range m {
		cores += x.cores
		if x.acceptsWork() {
			free += x.free()
		}
	}
	return cores, free
}
