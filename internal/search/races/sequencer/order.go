package sequencer

import (
	"cmp"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/search/clusterhost/eventqueue"
	"github.com/windtunnel/windtunnel/internal/search/clusterhost/network"
	"github.com/windtunnel/windtunnel/internal/search/races/footprint"
	"github.com/windtunnel/windtunnel/internal/search/races/orders"
)

// A step lets one request continue until its next database statement has run or is blocked, or until it ends. These
// constants decide when a step is complete. They are in nanoseconds of virtual time.
const (
	// calm is how long a step must be quiet to be complete. It is longer than a round trip, so that all direct
	// consequences of an event are seen.
	calm = int64(3 * time.Millisecond)
	// linger is how long the sequencer waits for more work after a response. It is longer than opening a connection
	// takes. Work that begins later is not ordered.
	linger = int64(20 * time.Millisecond)
	// maxSleep is how long a request may be silent before it is assumed to wait for another request.
	maxSleep = int64(3 * time.Second)
)

const (
	maxSteps = 2000
	// A request lets the other requests go first once it repeats a statement more than maxPolls times with sleeps in
	// between, or more than maxSpins times without sleeps.
	maxPolls, maxSpins = 3, 100
)

// order is one execution of the requests.
type order struct {
	orders.Trace
	clock     *eventqueue.Queue
	pick      orders.Picker
	requests  []*request
	forDriver control.Order // what the driver learns about the order at its end
	delayed   time.Duration // the longest that the ordering has delayed an exchange

	running          *request // the request of the latest step, until the step is complete
	began            int64    // when that step began
	latest           int64    // when something has last happened
	sqliteReleasedAt int64    // when a transaction of SQLite has last ended
	timer            *eventqueue.Event
	ended            bool
	onEnd            func() // set when all requests have their responses
}

// request is one of the HTTP requests whose statements are ordered. The driver is the test program that sends them.
type request struct {
	send      func() // set while the driver waits to send the request
	began     bool   // whether the request has sent a statement
	responded bool
	exchanges []*exchange
	after     []int          // the indexes of the steps that have unblocked the request
	repeated  map[string]int // how often it has sent each statement; see maxPolls
	polling   bool           // it has repeated a statement too often, so other requests go first
}

// exchange is a statement of a request, or several that were sent together, until their reply is released.
type exchange struct {
	conn        *conn
	request     *request
	step        int
	delayed     int64 // how long the exchange has waited for steps
	footprint   footprint.Footprint
	writes      bool                              // it writes or locks; false if its commit is a separate step
	autocommits bool                              // whether the exchange is a write outside of a transaction
	rest        func(at int64, step *orders.Step) // sends the next part of a divided statement; see conn.sendFirstPart
	replied     bool                              // whether the server has finished the exchange
	held        []network.Frame                   // the frames of the reply that the service has not been given yet
	send        []func(network.Frame)             // sends the frame with the same index in held
}

func (x *exchange) hasReply() bool { return x.replied }

// release sends the held reply to the service, and ends the exchange.
func (x *exchange) release(at int64) {
	for x.rest != nil {
		x.sendRest(at, &orders.Step{})
	}
	x.conn.exchange = nil
	x.request.exchanges = slices.DeleteFunc(x.request.exchanges, func(other *exchange) bool { return other == x })
	for i, f := range x.held {
		f.At = max(f.At, at)
		x.send[i](f)
	}
}

// isBusy reports whether the request waits for the reply to a statement.
func (r *request) isBusy() bool { return len(r.exchanges) > 0 }

// isSilent reports whether the request is in progress in the service, but waits for no statement.
func (r *request) isSilent() bool { return r.send == nil && !r.responded && !r.isBusy() }
func (r *request) isEnabled() bool {
	return r.send != nil || slices.ContainsFunc(r.exchanges, (*exchange).hasReply)
}

// resume sends the request, or releases the replies that it waits for. If all is set, the replies that have not arrived
// yet will not be held either.
func (r *request) resume(at int64, all bool) {
	if r.send != nil {
		r.send()
	}
	r.send = nil
	for _, x := range slices.Clone(r.exchanges) {
		if x.replied || all {
			x.release(at)
		}
	}
}

func newOrder(clock *eventqueue.Queue, pick orders.Picker, requests int) *order {
	o := &order{clock: clock, pick: pick}
	for range requests {
		o.requests = append(o.requests, &request{repeated: map[string]int{}})
	}
	return o
}

func (o *order) step() *orders.Step { return &o.Steps[len(o.Steps)-1] }

// noteIncomplete records b, a reason why some orders may not be run, unless a reason is already recorded.
func (o *order) noteIncomplete(b orders.Bound) { o.Bound = cmp.Or(o.Bound, b) }

// touch adds f, the data that a statement reads or writes, to the footprint of the latest step.
func (o *order) touch(f footprint.Footprint, at int64) {
	o.step().Footprint = o.step().Footprint.Plus(f)
	o.noteEvent(at)
}

// newExchange attributes a statement to a request. That is certain only for the first statement of a step.
func (o *order) newExchange(c *conn, at int64) *exchange {
	r := o.requests[o.step().Request]
	if silent := slices.IndexFunc(o.requests, (*request).isSilent); silent >= 0 && !r.isSilent() {
		r = o.requests[silent]
	} else if r.isBusy() || o.running == nil {
		o.noteIncomplete(orders.Parallel)
	}
	if at-o.began > linger {
		o.countRepetition(r, o.step().Label, maxPolls)
	}
	o.Overlapped = o.Overlapped || o.isOtherBusy(r)
	x := &exchange{conn: c, request: r, step: len(o.Steps) - 1}
	r.exchanges = append(r.exchanges, x)
	return x
}

func (o *order) isOtherBusy(r *request) bool {
	return slices.ContainsFunc(o.requests, func(other *request) bool { return other != r && other.isBusy() })
}

func (o *order) countRepetition(r *request, statement string, limit int) {
	r.repeated[statement]++
	if r.repeated[statement] > limit {
		r.polling = true
		o.noteIncomplete(orders.Timed)
	}
}

// noteReply records a part of a reply. Only the last part is held, since a server waits until a large result is read.
func (o *order) noteReply(x *exchange, isLast bool, at int64) {
	// The current step has unblocked the statement.
	if current := len(o.Steps) - 1; isLast && !x.replied && x.step < current {
		x.request.after = append(x.request.after, current)
		o.touch(x.footprint, at)
	}
	x.replied = x.replied || isLast
	o.noteEvent(at)
}

// abandon lets a reply pass out of turn.
func (o *order) abandon(x *exchange, why orders.Bound, at int64) {
	x.release(at)
	o.noteIncomplete(why)
	o.noteEvent(at)
}

func (o *order) noteEvent(at int64) {
	o.latest = max(o.latest, at)
	o.advanceAt(o.latest + calm)
}

func (o *order) advanceAt(at int64) {
	o.clock.Cancel(o.timer)
	if !o.ended {
		o.timer = o.clock.At(at, o.advance)
	}
}

func (o *order) whenEnded(respond func()) {
	if o.ended {
		respond()
		return
	}
	o.onEnd = respond
	o.noteEvent(o.clock.Now)
}

// advance takes the next step if the latest step is complete.
func (o *order) advance() {
	if o.running != nil {
		if end := max(o.endOfStep(), o.endOfRetries()); end > o.clock.Now {
			o.advanceAt(end)
			return
		}
		o.completeStep()
	}
	switch enabled := o.enabled(); {
	case len(o.Steps) == 0 && len(enabled) < len(o.requests):
	case len(o.Steps) == maxSteps:
		o.Bound = orders.TooLong
		o.end()
	case len(enabled) > 0:
		next := o.pick(o.Steps, enabled)
		o.running, o.began = o.requests[next], o.clock.Now
		o.Steps = append(o.Steps, orders.Step{Request: next, Enabled: enabled, After: o.running.after})
		o.running.after = nil
		if !o.continueDivided() {
			o.running.resume(o.clock.Now, false)
		}
		o.noteEvent(o.clock.Now)
	case o.onEnd != nil: // Without all responses, a timer has yet to fire, such as the deadlock timer.
		if o.isOtherBusy(nil) {
			o.noteIncomplete(orders.Background)
		}
		o.end()
	}
}

// endOfStep returns when the step is complete if nothing more happens.
func (o *order) endOfStep() int64 {
	switch r := o.running; {
	case r.isEnabled():
		return o.latest + calm
	case r.isBusy() && r.exchanges[0].conn.mayBeBlocked(), !r.isBusy() && r.responded:
		return o.latest + linger
	}
	return o.began + maxSleep
}

func (o *order) completeStep() {
	r, took := o.running, o.clock.Now-o.began
	o.running = nil
	for _, other := range o.requests {
		for _, x := range other.exchanges {
			if other == r {
				x.delayed += calm
			} else {
				x.delayed += took
			}
			o.delayed = max(o.delayed, time.Duration(x.delayed))
		}
	}
	if took > 2*linger && o.isOtherBusy(r) {
		o.forDriver.Slept += time.Duration(took)
	}
	if took >= maxSleep {
		o.noteIncomplete(orders.Waiting)
	}
	for _, x := range r.exchanges {
		if x.isBlockedInSQLite() {
			o.step().Footprint = o.step().Footprint.Plus(x.noteBlocked())
		} else if !x.replied { // A blocked statement has its snapshot already.
			o.step().Footprint = o.step().Footprint.Plus(x.conn.tx.Continue())
		}
	}
}

// enabled returns the requests that can take a step. A request that polls is enabled only if no other request is.
func (o *order) enabled() (enabled []int) {
	var polling []int
	for i, r := range o.requests {
		if r.isEnabled() && r.polling {
			polling = append(polling, i)
		} else if r.isEnabled() {
			enabled = append(enabled, i)
		}
	}
	if enabled == nil {
		return polling
	}
	return enabled
}

func (o *order) end() {
	o.ended = true
	for _, r := range o.requests {
		r.resume(o.clock.Now, true)
	}
	if o.onEnd != nil {
		o.onEnd()
	}
}
