package nodes

import (
	"fmt"
	"slices"
	"time"
)

// The shapes of the partitions that a run draws. Their numbers are in failure files. Unless it says otherwise, the test
// and other clients reach all servers.
const (
	shapeCutOff   = iota // some servers are cut off from all other nodes, and from the test
	shapeSplit           // the servers are split in two
	shapeBusiest         // the busiest server is alone
	shapeOneWay          // some servers hear the others and are not heard, or the opposite
	shapeBridge          // the servers are split in two, but for one that reaches all
	shapeFlapping        // a split comes and goes
	shapeLossy           // some servers lose packets, also those of clients
	shapes
)

// How strong the shapes are: the packets of a thousand that are lost, as in package sim, and how often a split comes.
var (
	lossyLinks = [strengths]int{20, 100, 300, 600}
	flaps      = [strengths]int{2, 3, 5, 9}
)

// shapeOf returns the partition of an episode among at least one server. A shape that needs more servers than there are
// becomes a simpler one.
func shapeOf(e *episode, servers []*node, busiest *node) *partition {
	bits := min(len(servers), 15)
	subset := func(mask int) (side []*node) {
		for i, n := range servers {
			if mask>>(i%bits)&1 == 1 {
				side = append(side, n)
			}
		}
		return side
	}
	p := &partition{side: subset(1 + e.where%(1<<bits-1))}
	if e.shape == shapeLossy {
		p.loss, p.seed = lossyLinks[e.strength], uint64(e.where)
	}
	if e.shape == shapeCutOff || e.shape == shapeLossy || len(servers) == 1 {
		return p
	}
	p.side = subset(1 + e.where%(1<<bits-2)) // not all of them
	if e.shape == shapeBusiest || e.side >= sides/2 {
		p.side = []*node{busiest}
	}
	p.others, p.oneWay = without(servers, p.side), e.shape == shapeOneWay
	if p.oneWay && e.side%2 == 1 || e.shape == shapeBridge && len(p.others) == 1 {
		p.side, p.others = p.others, p.side
	}
	if e.shape == shapeBridge && len(p.others) > 1 {
		bridge := e.strength % len(p.others)
		p.others = slices.Delete(p.others, bridge, bridge+1)
	}
	return p
}

// partition disturbs the links between some nodes.
func (d *disturbance) partition(e *episode) func() {
	servers := d.targets()
	if len(servers) == 0 {
		return nil
	}
	p := shapeOf(e, servers, d.busiestOf(servers))
	e.fault.Text = fmt.Sprintf("%v for %v", p, e.lasts)
	if e.shape == shapeFlapping {
		e.fault.Text = fmt.Sprintf("%v %d times in %v", p, flaps[e.strength], e.lasts)
		d.flap(p, flaps[e.strength], e.lasts)
	}
	d.setPartitions(append(d.partitions, p))
	d.count[e.fault] = func() { e.fault.Effects = p.affected }
	return func() {
		d.count[e.fault]()
		d.setPartitions(slices.DeleteFunc(d.partitions, func(other *partition) bool { return other == p }))
	}
}

// flap opens and closes a partition, so that it is closed several times, first and last in a period.
func (d *disturbance) flap(p *partition, times int, period time.Duration) {
	phases := time.Duration(2*times - 1)
	for phase := time.Duration(1); phase < phases; phase++ {
		d.after(period*phase/phases, func() {
			p.open = !p.open
			d.setPartitions(d.partitions)
		})
	}
}
