package sequencer

import (
	"github.com/windtunnel/windtunnel/internal/search/clusterhost/network"
	"github.com/windtunnel/windtunnel/internal/search/races/footprint"
	"github.com/windtunnel/windtunnel/internal/search/races/orders"
)

// The sequencer orders the database statements of concurrent requests, one step at a time. Computing takes no virtual
// time, so a step would be atomic. On a real server, other requests can run between the moment at which a request reads
// the clock and its statement, and between the snapshot of a statement and its commit. Where the orders.Director asks
// for it, each of these parts is therefore a step of its own.

// sendFirstPart takes the frame that begins the connection's exchange (one or more statements and their reply). It
// sends the part that belongs to the current step, and leaves any other part to sendRest.
func (c *conn) sendFirstPart(f network.Frame, send func(network.Frame), isOnlyStatement bool) {
	o, x := c.seq.order, c.exchange
	// The service reads the clock when a request or a transaction begins, and PostgreSQL does so at BEGIN.
	readsClock := !x.request.began ||
		c.transaction != nil && c.transaction != c.lastDividedTx && len(c.transaction.Statements) > 1
	x.request.began, c.lastDividedTx = true, c.transaction
	if !readsClock || !isOnlyStatement || x.request != o.running || !c.seq.group.Director.OrdersClock() {
		send(c.deferCommit(f, send, o.step()))
		return
	}
	// This step becomes the reading of the clock, and the statement moves to a later step. The Footprint of a step is
	// the data that it reads and writes, and its Caveat is a reason to doubt that all orders are found.
	step, whole := o.step(), *o.step()
	step.Label, step.Footprint, step.Caveat = orders.ClockLabel, footprint.Clock(), ""
	x.replied = true // nothing was sent, so this step waits for no reply
	x.rest = func(at int64, step *orders.Step) {
		step.Label, step.Footprint, step.Caveat, f.At = whole.Label, whole.Footprint, whole.Caveat, at
		send(c.deferCommit(f, send, step))
	}
}

// deferCommit returns the part of a frame that is sent in a step. If the Director defers the commit of a write outside
// of a transaction, that commit is left to sendRest.
func (c *conn) deferCommit(f network.Frame, send func(network.Frame), step *orders.Step) network.Frame {
	x := c.exchange
	if !x.autocommits || c.log.Database.DeferCommit == nil {
		return f
	}
	d, ok := c.log.Database.DeferCommit(f.Data)
	if !ok {
		return f
	}
	x.writes, step.Commit = false, orders.Deferrable
	if !c.seq.group.Director.Defers(step.Label) {
		return f
	}
	commit := f
	step.Commit, c.translate, f.Data, commit.Data = orders.Deferred, d.Translate, d.Run, d.Commit
	x.rest = func(at int64, step *orders.Step) {
		step.Label, commit.At = "commit "+x.footprint.String(), at
		send(commit)
	}
	return f
}

// translateReply undoes the effects of deferCommit on a reply. It counts the bytes that it removes, because the
// server's flow control still expects the client to confirm them.
func (c *conn) translateReply(data []byte) []byte {
	if c.translate == nil {
		return data
	}
	translated := c.translate(data)
	c.removed += uint64(len(data) - len(translated))
	return translated
}

// sendRest sends the next part of a divided statement, and describes it in a step.
func (x *exchange) sendRest(at int64, step *orders.Step) {
	rest := x.rest
	x.rest = nil
	rest(at, step)
}

// continueDivided sends the next part of a divided statement of the running request as the current step. It reports
// whether there was such a part.
func (o *order) continueDivided() (ok bool) {
	for _, x := range o.running.exchanges {
		if x.replied && x.rest != nil {
			x.replied, x.step = false, len(o.Steps)-1
			x.sendRest(o.clock.Now, o.step())
			return true
		}
	}
	return false
}
