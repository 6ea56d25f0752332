package sim

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/windtunnel/windtunnel/core"
)

// dial is an attempt to make a connection. All tasks that send to the same address in the meantime wait for it.
type dial struct {
	from     *endpoint
	to       core.Address
	number   uint64 // the number of the dial, from peers.NextDial
	forward  *link  // the link from the dialer to the listener
	backward *link
	timeout  *ticket // the timer that ends the dial
	done     bool
	err      error // why the dial failed; nil if it has made a connection
	waiters  []*notifier
}

// dialInterval is how long a dialer waits before it retries an address that did not respond.
const dialInterval = time.Second

// dialAndWait waits for a connection to an address, with a new dial or the one in progress.
func (e *endpoint) dialAndWait(t *task, ctx context.Context, to core.Address) error {
	d := e.dial(to, nil)
	answer := new(notifier)
	d.waiters = append(d.waiters, answer)
	for !d.done {
		err := t.await(answer, ctx, core.Forever, waitSend, string(to))
		if errors.Is(err, context.DeadlineExceeded) {
			return &core.UnreachableError{Address: to, Reason: "no response in time", Cause: err}
		}
		if err != nil {
			return err
		}
	}
	return d.err
}

// dial returns the dial of an address that is in progress, or begins one. If suggested is set, the dial goes to that
// host without a DNS lookup.
func (e *endpoint) dial(to core.Address, suggested *host) *dial {
	if d := e.dials[to]; d != nil {
		return d
	}
	if last := e.failed[to]; e.net.now() < last.retryAt {
		return &dial{done: true, err: last.err}
	}
	d := &dial{from: e, to: to, timeout: new(ticket)}
	e.dials[to] = d
	switch name := hostOf(to); {
	case !e.net.config.Realistic: // without the model of DNS and TCP retransmissions
		d.number = e.peers.NextDial()
		d.forward, d.backward = e.net.link(Link{e.node.name, name}), e.net.link(Link{name, e.node.name})
		d.timeout = e.net.after(e.net.config.DialTimeout, d.expire)
		d.request()
	case suggested != nil:
		d.connect([]*host{suggested})
	default:
		e.lookUp(name, d.connect)
	}
	return d
}

// request sends the connection request. The response takes a round trip.
func (d *dial) request() {
	if d.done {
		return
	}
	trip := d.forward.drawLatency(core.Critical, nil) + d.backward.drawLatency(core.Critical, nil)
	d.from.net.travel(trip, d.onResponseDue, d.forward, d.backward)
}

// onResponseDue is called when the response would arrive, if there is one.
func (d *dial) onResponseDue() {
	if d.done {
		return
	}
	net := d.from.net
	listener := net.addresses.find("tcp", d.to)
	switch {
	case d.forward.passes() && d.backward.passes() && listener == nil: // both links deliver packets
		d.end(unreachable(d.to, "connection refused"))
	case d.forward.passes() && d.backward.passes() && !listener.node.paused:
		d.from.routes[d.to] = net.connect(d.from, listener, d.number).peer
		d.end(nil)
	default:
		net.after(dialInterval, d.request)
	}
}

// expire ends a dial that has had no response in time.
func (d *dial) expire() {
	d.end(unreachable(d.to, fmt.Sprintf("no response within %v", d.from.net.config.DialTimeout)))
}

func (d *dial) end(err error) {
	d.done, d.err = true, err
	d.from.net.world.cancel(d.timeout)
	delete(d.from.dials, d.to)
	for _, waiter := range d.waiters {
		waiter.notify(d.from.net.world, d.from.net.world.event)
	}
}
