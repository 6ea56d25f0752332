package nodes

import (
	"fmt"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/db/dbwire"
	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/overlay"
)

// This file has slow replies. Two requests to a service race if one of them stops between two of its statements while
// the other one continues. Delays of goroutines seldom do that: they are short, and most fall into the service's start.

// slowReply is the kind of these faults. SerialEquivalence asks for them while its requests are under way.
const slowReply = "slow reply"

// IsTiming reports whether a kind of fault is a delay that every search has, without being asked for it.
func IsTiming(kind string) bool { return kind == slowReply || kind == slowCommit }

// slowReplyDelays let the other request open a connection, finish a few statements, finish many, or outlast a lease.
var slowReplyDelays = [...]time.Duration{
	5 * time.Millisecond, 20 * time.Millisecond, 200 * time.Millisecond, time.Second,
}

// slowReplyRarities says one in how many replies is slow. Each run has one of them, as requests have 2 to 200 replies.
var slowReplyRarities = [...]uint32{3, 6, 24}

const maxSlowReplies = 3

// slowReplies is the state of these faults.
type slowReplies struct {
	left    int           // left is the number of replies that may still be delayed.
	delayed time.Duration // delayed is the sum of the slow replies and slow commits since they have begun.
}

// endSlowReplies returns for how long the run may have delayed a request, apart from short delays of goroutines.
func (c *cluster) endSlowReplies() control.Reply {
	delayed := c.slowReplies.delayed
	for _, d := range c.Test.Delays { // No seed draws a long one, so a replay has the same.
		if d.Kind > overlay.MaxStall {
			delayed += d.Kind.Stall()
		}
	}
	c.slowReplies = slowReplies{}
	return control.Reply{Delayed: delayed}
}

// drawSlowReply lets the run decide whether a frame of a database is delayed, with all that follows on its connection.
func (c *cluster) drawSlowReply(conn *connection, f frame) {
	server := conn.sockets[1].node.program.Guest
	if c.slowReplies.left == 0 || f.kind != frameData || server == nil || server.Kind == "" {
		return
	}
	r := c.replyOf(conn, f)
	weights := []uint32{0, 1, 2, 3, 2}
	weights[0] = 8 * (slowReplyRarities[c.Test.Seed%uint64(len(slowReplyRarities))] - 1)
	if r.class == dbwire.Handshake { // It only makes a request begin later.
		weights[0] *= 4
	}
	stream := c.stream(choice.Fault, fmt.Sprintf("slow reply/%s>%s %s", r.server.name, r.client.name, r.name+r.shape))
	answer := stream.Ask(c.Chooser, len(weights), weights)
	if answer == 0 {
		return
	}
	delay := slowReplyDelays[answer-1]
	c.slowReplies.left--
	c.slowReplies.delayed += delay
	text := fmt.Sprintf("its %v takes %v longer", r, delay)
	fault := &overlay.Fault{Kind: slowReply, Node: r.server.name, At: sinceEpoch(f.at), Text: text, Effects: 1}
	c.faults = append(c.faults, fault)
	c.record.chose(fault)
	s := &stall{client: r.client}
	c.replies.stalls[f.conn] = s
	c.at(f.at+int64(delay), func() { c.endStall(r, s) })
}
