package nodes

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/sim/choice"
)

// partition is a fault of the links between two groups of nodes.
type partition struct {
	side   []*node
	others []*node // nil: all that are not in side, with the test and the nodes that are added later
	oneWay bool    // it affects only what side sends
	loss   int     // of a thousand packets; 0: none passes
	seed   uint64  // decides which are lost
	open   bool    // it flaps, and lets all pass for now

	packets  uint64 // that it could have lost
	affected uint64 // frames that it has held, delayed or dropped
}

// covers reports whether the partition affects what one node sends to another.
func (p *partition) covers(from, to *node) bool {
	crosses := func(a, b *node) bool {
		return slices.Contains(p.side, a) && !slices.Contains(p.side, b) &&
			(p.others == nil || slices.Contains(p.others, b))
	}
	return !p.open && (crosses(from, to) || !p.oneWay && crosses(to, from))
}

func (p *partition) blocks(from, to *node) bool { return p.loss == 0 && p.covers(from, to) }

// stops reports whether a frame cannot pass. The handshake of a connection needs both directions.
func (p *partition) stops(from, to *node, f frame) bool {
	return p.blocks(from, to) || f.kind == frameDial && p.blocks(to, from)
}

// maxLosses is how often in a row a packet is lost at most.
const maxLosses = 3

// losses decides how often the next packet is lost before it passes.
func (p *partition) losses() (n int) {
	p.packets++
	for n < maxLosses && choice.Mix(choice.Mix(p.seed, p.packets), uint64(n))%1000 < uint64(p.loss) {
		n++
	}
	return n
}

// cross returns what the partitions do to a frame: whether one stops it, and how often it is lost on the way.
func (c *cluster) cross(from, to *node, f frame) (stopped bool, losses int) {
	for _, p := range c.partitions {
		switch {
		case p.stops(from, to, f):
			stopped = true
			p.affected++
		case p.covers(from, to):
			n := p.losses()
			losses = max(losses, n)
			p.affected += uint64(min(n, 1))
		}
	}
	return stopped, losses
}

// separated reports whether nothing passes from one node to another.
func (c *cluster) separated(from, to *node) bool {
	return slices.ContainsFunc(c.partitions, func(p *partition) bool { return p.blocks(from, to) })
}

// setPartitions replaces the partitions, and lets through what none of them stops.
func (c *cluster) setPartitions(partitions []*partition) {
	c.partitions = partitions
	for _, from := range c.nodes {
		for _, to := range c.nodes {
			c.release(from, to)
		}
	}
	c.setAllTimers()
}

// release lets the frames of a wire arrive that were held by partitions that have ended, as when they are sent again.
func (c *cluster) release(from, to *node) {
	w := c.wires[[2]*node{from, to}]
	if w == nil || c.separated(from, to) {
		return
	}
	held := w.held
	w.held = nil
	for _, f := range held {
		if slices.ContainsFunc(c.partitions, func(p *partition) bool { return p.stops(from, to, f) }) {
			w.held = append(w.held, f)
			continue
		}
		f.at = max(f.at, w.latest, c.now+int64(restartDelay))
		w.latest = f.at
		c.delivered(to, f)
		c.arrive(to, f)
	}
}

// split adds the partition that a test asks for.
func (c *cluster) split(r control.Request) error {
	p := &partition{side: c.allNamed(r.Nodes)}
	if r.Action == control.Split {
		p.others, p.oneWay, p.loss, p.seed = c.allNamed(r.Split.Others), r.Split.OneWay, r.Split.Loss, c.Test.Seed
		if len(p.others) == 0 {
			p.others = without(c.servers(), p.side)
		}
		switch {
		case p.loss < 0 || p.loss > 999:
			return fmt.Errorf("the loss is %d, must be 1 to 999 of a thousand packets, or 0 to block all", p.loss)
		case len(p.side) == 0 || len(p.others) == 0:
			return fmt.Errorf("it needs nodes on both sides, and has [%s] and [%s]; to cut off the test, use Partition",
				namesOf(p.side), namesOf(p.others))
		case len(without(p.others, p.side)) < len(p.others):
			return fmt.Errorf("a node is on both sides, [%s] and [%s]", namesOf(p.side), namesOf(p.others))
		}
	}
	c.record.split(p)
	c.setPartitions(append(c.partitions, p))
	return nil
}

func (c *cluster) allNamed(names []string) []*node {
	var nodes []*node
	for _, name := range names {
		if n := c.named(name); n != nil {
			nodes = append(nodes, n)
		}
	}
	return nodes
}

func without(nodes, excluded []*node) []*node {
	return slices.DeleteFunc(slices.Clone(nodes), func(n *node) bool { return slices.Contains(excluded, n) })
}

func namesOf(nodes []*node) string {
	var names []string
	for _, n := range nodes {
		names = append(names, n.name)
	}
	return strings.Join(names, ", ")
}

// String says what the partition does.
func (p *partition) String() string {
	side, others := namesOf(p.side), cmp.Or(namesOf(p.others), "the others")
	switch {
	case p.loss > 0 && p.oneWay:
		return fmt.Sprintf("%g%% packet loss from %s to %s", float64(p.loss)/10, side, others)
	case p.loss > 0:
		return fmt.Sprintf("%g%% packet loss between %s and %s", float64(p.loss)/10, side, others)
	case p.oneWay:
		return fmt.Sprintf("nothing passes from %s to %s", side, others)
	case p.others != nil:
		return fmt.Sprintf("%s split from %s", side, others)
	}
	return side + " cut off"
}

// traffic counts frames. Each second halves the weight of those before it.
type traffic struct {
	weight uint64
	second int64
}

func (t traffic) at(now int64) uint64 { return t.weight >> max(now/int64(time.Second)-t.second, 0) }

func (t *traffic) add(now int64) {
	const frameWeight = 1 << 16
	t.weight, t.second = t.at(now)+frameWeight, now/int64(time.Second)
}

// busiest returns the server that has exchanged the most frames with other servers lately: usually their leader. Of
// equals it returns the first, and nil if there is no server.
func (c *cluster) busiest() *node { return c.busiestOf(c.servers()) }

func (c *cluster) busiestOf(servers []*node) *node {
	if len(servers) == 0 {
		return nil
	}
	return slices.MaxFunc(servers, func(a, b *node) int {
		return cmp.Compare(c.traffic[a].at(c.now), c.traffic[b].at(c.now))
	})
}

// countTraffic counts a frame that is on its way.
func (c *cluster) countTraffic(from, to *node) {
	if !from.isServer() || !to.isServer() {
		return
	}
	for _, n := range [...]*node{from, to} {
		t := c.traffic[n]
		t.add(c.now)
		c.traffic[n] = t
	}
}
