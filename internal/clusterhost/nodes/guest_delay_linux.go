package nodes

import (
	"fmt"
	"time"

	"github.com/windtunnel/windtunnel/internal/clusterhost/guest"
	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/overlay"
)

// This file has the delays of the threads and processes of an installed program. Computing takes no virtual time, so a
// thread would handle a whole request before the next one arrives. A delay before a system call lets another overtake
// it.

// threadDelayTimes span the usual latency of the network, and the handling of a request that uses it.
var threadDelayTimes = [...]time.Duration{100 * time.Microsecond, 2 * time.Millisecond, 20 * time.Millisecond}

// threadDelays draws the delays of one life of a program, all before the system calls of one class.
type threadDelays struct {
	c     *cluster
	node  *node
	class guest.CallClass
}

// threadDelaysOf spares the databases, whose own races are not those of the user.
func (c *cluster) threadDelaysOf(n *node) threadDelays {
	d := threadDelays{c: c, node: n}
	if n.program.Guest.Kind == "" {
		class := c.stream(choice.Fault, "delayed calls/"+n.name).Ask(c.Chooser, int(guest.CallClasses), nil)
		d.class = guest.CallClass(class)
	}
	return d
}

// draw delays a quarter of the first calls, and later ones less and less often.
func (d threadDelays) draw(task int32, at int64) time.Duration {
	c := d.c
	if c.finished || c.guests.muted {
		return 0
	}
	const frequent = 16
	stream := c.stream(choice.Fault, "delay/"+d.node.name)
	weights := []uint32{12 * uint32(1+stream.Draws()/frequent), 1, 2, 1}
	answer := stream.Ask(c.Chooser, len(weights), weights)
	if answer == 0 {
		return 0
	}
	delay := threadDelayTimes[answer-1]
	c.slowReplies.delayed += delay
	text := fmt.Sprintf("its thread %d is delayed by %v before %v", task, delay, d.class)
	fault := &overlay.Fault{Kind: DelayedThread, Node: d.node.name, At: sinceEpoch(at), Text: text, Effects: 1}
	c.faults = append(c.faults, fault)
	c.record.chose(fault)
	return delay
}
