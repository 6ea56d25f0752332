// Package sequencer makes the requests of an unmodified service send their statements in a given order.
//
// It holds the reply to each statement, and releases one at a time. Computing takes no virtual time, so the next
// statement belongs to the request that has got the reply, in any language and behind any pool. A statement without a
// reply is blocked by a lock. Where that reasoning fails, the order still runs, and its trace has an orders.Bound.
//
// No byte is changed, so the service sees nothing that a slow network could not cause.
//
//simvet:outside it is a part of the host of other processes
package sequencer

import (
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/clusterhost/eventqueue"
	"github.com/windtunnel/windtunnel/internal/db/dbwire"
	"github.com/windtunnel/windtunnel/internal/races/footprint"
	"github.com/windtunnel/windtunnel/internal/races/orders"
)

// Config describes a group.
type Config struct {
	Director orders.Director
	Requests int
	StandIns []string           // nodes whose HTTP calls are ordered like statements
	Idle     []dbwire.Statement // what the service sends without any request
}

// Sequencer is a nodes.Tap.
type Sequencer struct {
	config    Config
	idle      map[string]bool        // the shapes of Config.Idle
	logs      map[string]*dbwire.Log // by server
	conns     map[uint64]*conn
	dials     uint64
	undecoded bool // some connection has TLS or compression

	catalog   footprint.Catalog // nil until the requests are prepared
	isolation string
	started   int64
	order     *order // the latest one, or nil
	// These are what the steps have touched, the statements of Config.Idle, and others between the orders.
	ordered, periodic, late footprint.Footprint
}

// New returns the sequencer for one run.
func New(config Config) *Sequencer {
	q := &Sequencer{
		config: config, idle: map[string]bool{}, logs: map[string]*dbwire.Log{}, conns: map[uint64]*conn{},
	}
	for i := range config.Idle {
		q.idle[shapeOf(&config.Idle[i])] = true
	}
	return q
}

// Serve implements nodes.Tap.
func (q *Sequencer) Serve(clock *eventqueue.Queue, r control.Request, respond func(control.Reply)) bool {
	switch r.Action {
	case control.Clear:
		*q = *New(q.config)
		return false
	case control.SetCatalog:
		q.catalog, q.isolation, q.started = footprint.NewCatalog(r.Catalog.Definitions), r.Catalog.Isolation, clock.Now
		q.config.Director.Started()
		respond(control.Reply{})
	case control.BeginOrder:
		pick, isLast := q.config.Director.Next(time.Duration(clock.Now - q.started))
		if pick != nil {
			q.order = newOrder(clock, pick, q.config.Requests)
			q.order.seen.Settles = isLast
		}
		respond(control.Reply{Absent: pick == nil})
	case control.AwaitTurn:
		q.order.requests[r.Number].send = func() { respond(control.Reply{}) }
		q.order.noteEvent(clock.Now)
	case control.Responded:
		q.order.requests[r.Number].responded = true
		q.order.noteEvent(clock.Now)
		respond(control.Reply{})
	case control.EndOrder:
		q.order.whenEnded(func() {
			q.order.seen.Settles = q.order.seen.Settles || q.hasBackgroundWork()
			respond(control.Reply{Order: q.order.seen})
		})
	case control.JudgeOrder:
		if q.undecoded {
			q.order.Bound = orders.Unreadable
		} else if q.hasBackgroundWork() && q.order.Bound != orders.TooLong {
			q.order.Bound = orders.Background
		}
		q.config.Director.Judge(q.order.Trace, r.Judgement)
		respond(control.Reply{})
	default:
		return false
	}
	return true
}

func (q *Sequencer) isOrdering() bool {
	return q.order != nil && !q.order.ended && len(q.order.Steps) > 0
}

// hasBackgroundWork reports whether statements that were not ordered may have mattered.
func (q *Sequencer) hasBackgroundWork() bool {
	return q.late.Writes() || q.late.Plus(q.periodic).Conflicts(q.ordered)
}
