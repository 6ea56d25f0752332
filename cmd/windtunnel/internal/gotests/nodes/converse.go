package nodes

import (
	"bytes"
	"encoding/json"
	"fmt"
	"regexp"
	"time"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/gotests/nodedisk"
	"github.com/windtunnel/windtunnel/internal/control"
)

// conversation is a connection over which a test asks for an action.
type conversation struct {
	c    *cluster
	node *node
	conn uint64
	text []byte
}

// converse receives a frame of a connection to the host.
func (c *cluster) converse(n *node, f frame) {
	talk := c.talks[f.conn]
	switch {
	case f.kind == frameDial:
		c.talks[f.conn] = &conversation{c: c, node: n, conn: f.conn}
		c.talks[f.conn].send(frameAccepted, nil)
	case talk != nil && f.kind == frameData:
		talk.text = append(talk.text, f.data...)
		if line, _, whole := bytes.Cut(talk.text, []byte("\n")); whole {
			delete(c.talks, f.conn)
			talk.do(line)
		}
	}
}

func (t *conversation) send(kind uint64, data []byte) {
	if t.node.process == nil {
		return
	}
	at := t.c.now + int64(t.c.minimum)
	t.c.arrive(t.node, frame{kind: kind, at: at, conn: t.conn, peer: hostAddress, data: data})
}

func (t *conversation) reply(r control.Reply) {
	text, err := json.Marshal(r)
	if err != nil {
		t.c.fail(err)
	}
	t.send(frameData, append(text, '\n'))
	t.send(frameEnd, nil)
}

// do does what a test asks for, and answers.
func (t *conversation) do(line []byte) {
	var r control.Request
	if err := json.Unmarshal(line, &r); err != nil {
		t.reply(control.Reply{Error: fmt.Sprintf("the request is not understood: %v; install windtunnel again", err)})
		return
	}
	if r.Action == control.Wait {
		if n := t.c.named(r.Node); n != nil && n.process != nil {
			n.waiting = append(n.waiting, t)
			return
		}
	}
	reply, err := t.c.act(r)
	if err != nil {
		reply.Error = err.Error()
	}
	t.reply(reply)
}

// named returns the node with a name, or nil.
func (c *cluster) named(name string) *node {
	for _, n := range c.nodes {
		if n.name == name && n != c.test {
			return n
		}
	}
	return nil
}

// act does what a test asks for.
func (c *cluster) act(r control.Request) (reply control.Reply, err error) {
	n := c.named(r.Node)
	switch r.Action {
	case control.Start:
		return reply, c.start(r)
	case control.Partition:
		var side []*node
		for _, name := range r.Nodes {
			if n := c.named(name); n != nil {
				side = append(side, n)
			}
		}
		c.sides = append(c.sides, side)
		return reply, nil
	case control.Heal:
		c.heal()
		return reply, nil
	case control.Disturb:
		return reply, c.disturb(r.Faults)
	case control.Calm:
		c.calm()
		return reply, nil
	case control.Disks:
		c.disks = nodedisk.Options{Strict: r.Disk.Strict, Sector: r.Disk.Sector}
		return reply, c.disks.Validate()
	case control.Latency:
		if r.Min < minLatency || r.Max < r.Min || r.Max > maxLatency {
			return reply, fmt.Errorf("the latency is %v to %v, must be within %v to %v",
				r.Min, r.Max, minLatency, maxLatency)
		}
		c.minimum, c.maximum = r.Min, r.Max
		return reply, nil
	}
	if n == nil {
		return reply, fmt.Errorf("no node has the name %q", r.Node)
	}
	return c.actOn(n, r)
}

const (
	minLatency = 10 * time.Microsecond
	maxLatency = time.Minute
)

// actOn does something to a node.
func (c *cluster) actOn(n *node, r control.Request) (reply control.Reply, err error) {
	runs := n.process != nil
	switch r.Action {
	case control.Output:
		reply.Output = n.printed()
	case control.Wait: // for a process that has ended
		reply = c.endOf(n)
	case control.SetClock:
		n.skew = int64(r.By)
	case control.PowerOff:
		c.cutPower(n)
	case control.Kill:
		c.end(n)
	case control.Restart:
		if runs {
			return reply, fmt.Errorf("node %s runs already: use PowerOff, Kill or Signal before Restart", n.name)
		}
		if len(r.Args) > 0 {
			n.program.Args = r.Args
		}
		c.restart(n)
	case control.Pause:
		n.paused = runs
	case control.Resume:
		c.resume(n)
	case control.BreakDisk, control.CutPower, control.ReadFile:
		return c.useDisk(n, r)
	case control.Signal:
		if !runs {
			return reply, fmt.Errorf("node %s does not run", n.name)
		}
		n.ending = true
		c.arrive(n, frame{kind: frameSignal, at: c.now, port: uint64(r.Signal)})
	default:
		err = fmt.Errorf("this version of windtunnel does not know the action %q: install it again", r.Action)
	}
	return reply, err
}

// restart starts the program of a node again if it does not run.
func (c *cluster) restart(n *node) {
	if n.process != nil {
		return
	}
	for i := range n.pending { // whoever has sent it sends it again
		n.pending[i].at = max(n.pending[i].at, c.now+int64(restartDelay))
	}
	c.fail(c.boot(n))
}

func (c *cluster) resume(n *node) {
	if n.paused {
		n.paused, n.resumed = false, c.now
		n.next = max(n.next, c.now)
	}
}

// end ends the process of a node, where it is.
func (c *cluster) end(n *node) {
	if n.process == nil {
		return
	}
	n.ending = true
	n.process.link.stop()
	c.await(n)
	c.route(n)
}

// validName is what a host name may be. Those of the network itself have a dot.
var validName = regexp.MustCompile(`^[a-z0-9_-]*[a-z][a-z0-9_-]*$`)

// start adds a node and starts its program.
func (c *cluster) start(r control.Request) error {
	if !validName.MatchString(r.Node) || len(r.Node) > maxName || r.Node == c.test.name || r.Node == "localhost" {
		return fmt.Errorf("a node cannot have the name %q: use lower-case letters, digits and hyphens", r.Node)
	}
	if c.named(r.Node) != nil {
		return fmt.Errorf("there is a node %s already: use Restart, or another name", r.Node)
	}
	n := &node{name: r.Node, program: r}
	if r.Function == 0 {
		began := time.Now()
		var err error
		n.binary, err = c.Programs.Build(c.ctx, c.Test.Folder, r.Program)
		c.deadline = c.deadline.Add(time.Since(began))
		if err != nil {
			return err
		}
	}
	if err := c.add(n); err != nil {
		return err
	}
	if r.Doomed {
		c.doom(n)
	}
	return c.boot(n)
}
