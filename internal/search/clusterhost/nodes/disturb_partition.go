package nodes

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/base/eventtext"
	"github.com/windtunnel/windtunnel/internal/search/clusterhost/network"
	"github.com/windtunnel/windtunnel/sim/trace"
)

// The shapes of the partitions that a run draws. Their numbers are in failure files. Unless a shape says otherwise,
// the test and other clients reach all servers.
const (
	shapeCutOff   = iota // some servers are cut off from all other nodes, and from the test
	shapeSplit           // the servers are split in two
	shapeBusiest         // the busiest server is alone
	shapeOneWay          // some servers can only receive from the other servers, or only send to them
	shapeBridge          // the servers are split in two, except for one server that reaches both sides
	shapeFlapping        // a split comes and goes
	shapeLossy           // some servers lose packets, also the packets of clients
	shapeCount           // the number of shapes
)

// These tables are indexed by the strength of a fault. lossyLinks is how many packets per thousand a lossy link drops,
// as in package sim. flaps is how many times a flapping partition splits the network.
var (
	lossyLinks = [strengths]int{20, 100, 300, 600}
	flaps      = [strengths]int{2, 3, 5, 9}
)

// shapeOf returns the partition for an episode. servers must not be empty. A shape that needs more servers than there
// are is replaced by a simpler shape.
func shapeOf(e *episode, servers []string, busiest string) *network.Partition {
	bits := min(len(servers), 15)
	subset := func(mask int) (side []string) {
		for i, n := range servers {
			if mask>>(i%bits)&1 == 1 {
				side = append(side, n)
			}
		}
		return side
	}
	p := &network.Partition{Side: subset(1 + e.nodeChoice%(1<<bits-1))}
	if e.shape == shapeLossy {
		p.Loss, p.Seed = lossyLinks[e.strength], uint64(e.nodeChoice)
	}
	if e.shape == shapeCutOff || e.shape == shapeLossy || len(servers) == 1 {
		return p
	}
	p.Side = subset(1 + e.nodeChoice%(1<<bits-2)) // A side never has all servers.
	if e.shape == shapeBusiest || e.side >= sides/2 {
		p.Side = []string{busiest}
	}
	p.Others, p.OneWay = without(servers, p.Side), e.shape == shapeOneWay
	if p.OneWay && e.side%2 == 1 || e.shape == shapeBridge && len(p.Others) == 1 {
		p.Side, p.Others = p.Others, p.Side
	}
	if e.shape == shapeBridge && len(p.Others) > 1 {
		bridge := e.strength % len(p.Others)
		p.Others = slices.Delete(p.Others, bridge, bridge+1)
	}
	return p
}

// partition disturbs the links between some nodes. It returns the function that heals them, or nil if the partition is
// not allowed.
func (in *injector) partition(e *episode, servers []*node) func() {
	p := shapeOf(e, namesOf(servers), busiest(servers, in.clock.Now).Name)
	if !in.admitPartition(e.lasts, p.Side, p.Others) {
		return nil
	}
	in.countEffects(e, func() uint64 { return p.Affected })
	e.fault.Text = fmt.Sprintf("%v for %v", p, e.lasts)
	if e.shape == shapeFlapping {
		e.fault.Text = fmt.Sprintf("%v %d times in %v", p, flaps[e.strength], e.lasts)
		in.flap(p, flaps[e.strength], e.lasts)
	}
	in.net.SetPartitions(append(in.net.Partitions(), p))
	return func() {
		in.net.SetPartitions(slices.DeleteFunc(in.net.Partitions(), func(o *network.Partition) bool { return o == p }))
	}
}

// flap makes a partition alternate between blocking and passing traffic. It blocks the given number of times, including
// at the beginning and at the end of period.
func (in *injector) flap(p *network.Partition, times int, period time.Duration) {
	phases := time.Duration(2*times - 1)
	for phase := time.Duration(1); phase < phases; phase++ {
		in.clock.After(period*phase/phases, func() {
			p.Open = !p.Open
			in.net.SetPartitions(in.net.Partitions())
		})
	}
}

// split adds the partition that a test asks for.
func (in *injector) split(r control.Request) error {
	p := &network.Partition{Side: namesOf(in.roster.allNamed(r.Nodes))}
	if r.Action == control.Split {
		p.Others = namesOf(in.roster.allNamed(r.Split.Others))
		p.OneWay, p.Loss, p.Seed = r.Split.OneWay, r.Split.Loss, in.run.Test.Seed
		if len(p.Others) == 0 {
			p.Others = without(namesOf(in.roster.servers()), p.Side)
		}
		switch side, others := strings.Join(p.Side, ", "), strings.Join(p.Others, ", "); {
		case p.Loss < 0 || p.Loss > 999:
			return fmt.Errorf("the loss is %d, must be 1 to 999 of a thousand packets, or 0 to block all", p.Loss)
		case len(p.Side) == 0 || len(p.Others) == 0:
			return fmt.Errorf("it needs nodes on both sides, and has [%s] and [%s]; to cut off the test, use Partition",
				side, others)
		case len(without(p.Others, p.Side)) < len(p.Others):
			return fmt.Errorf("a node is on both sides, [%s] and [%s]", side, others)
		}
	}
	in.record.note(worldLane, trace.Fault, eventtext.Fault(eventtext.Partition, p.String()))
	in.net.SetPartitions(append(in.net.Partitions(), p))
	return nil
}

func without(names, excluded []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return slices.Contains(excluded, name) })
}
