package sequencer

import (
	"github.com/windtunnel/windtunnel/internal/clusterhost/network"
	"github.com/windtunnel/windtunnel/internal/races/orders"
)

// Computing takes no virtual time, so a statement outside of a transaction would be atomic. On a real server, others
// run between its snapshot and its commit. Where the director asks for it, the commit is therefore a step of its own.

// deferCommit takes the frame that has begun the connection's exchange, and returns what is sent now.
func (c *conn) deferCommit(f network.Frame, send func(network.Frame)) network.Frame {
	x, step := c.exchange, c.q.order.step()
	if !x.commitsAlone || c.log.Database.DeferCommit == nil {
		return f
	}
	d, ok := c.log.Database.DeferCommit(f.Data)
	if !ok {
		return f
	}
	x.compound, step.Commit = false, orders.Deferrable
	if !c.q.group.Director.Defers(step.Label) {
		return f
	}
	commit := f
	step.Commit, c.translate, f.Data, commit.Data = orders.Deferred, d.Translate, d.Run, d.Commit
	x.commit = func(at int64) {
		commit.At, x.commit = at, nil
		send(commit)
	}
	return f
}

// translateReply undoes the effects of deferCommit. The server's flow control counts the bytes that it removes.
func (c *conn) translateReply(data []byte) []byte {
	if c.translate == nil {
		return data
	}
	translated := c.translate(data)
	c.removed += uint64(len(data) - len(translated))
	return translated
}

// commitDeferred lets the current step be the commit of a statement of its request, if that has one to send.
func (o *order) commitDeferred() (ok bool) {
	for _, x := range o.running.exchanges {
		if x.replied && x.commit != nil {
			o.step().Label = "commit " + x.footprint.String()
			x.replied, x.step = false, len(o.Steps)-1
			x.commit(o.clock.Now)
			return true
		}
	}
	return false
}
