package network

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
	"github.com/windtunnel/windtunnel/sim/choice"
)

// Partition is a fault of the links between two groups of nodes, which are given by name.
type Partition struct {
	Side   []string
	Others []string // nil means all nodes outside Side, including the test and nodes that are added later
	OneWay bool     // whether it affects only what Side sends
	Loss   int      // lost packets per thousand; 0 means that no packet passes
	Seed   uint64   // decides which packets are lost
	Open   bool     // set while a flapping partition lets all packets pass

	packets  uint64 // the number of packets that could have been lost
	Affected uint64 // frames that the partition has held, delayed or dropped
}

// covers reports whether the partition affects what one node sends to another.
func (p *Partition) covers(from, to *Endpoint) bool {
	crosses := func(a, b string) bool {
		return slices.Contains(p.Side, a) && !slices.Contains(p.Side, b) &&
			(p.Others == nil || slices.Contains(p.Others, b))
	}
	return !p.Open && (crosses(from.Name, to.Name) || !p.OneWay && crosses(to.Name, from.Name))
}

// blocks reports whether the partition lets nothing pass from one node to another.
func (p *Partition) blocks(from, to *Endpoint) bool { return p.Loss == 0 && p.covers(from, to) }

// stops reports whether a frame cannot pass. The handshake of a connection needs both directions.
func (p *Partition) stops(from, to *Endpoint, f Frame) bool {
	return p.blocks(from, to) || f.Kind == shm.FrameDial && p.blocks(to, from)
}

// maxLosses is the maximum number of times in a row that one packet is lost.
const maxLosses = 3

// losses decides how often the next packet is lost before it passes.
func (p *Partition) losses() (n int) {
	p.packets++
	for n < maxLosses && choice.Mix(choice.Mix(p.Seed, p.packets), uint64(n))%1000 < uint64(p.Loss) {
		n++
	}
	return n
}

// applyPartitions returns what the partitions do to a frame: whether a partition stops it, and how often it is lost on
// the way.
func (nw *Network) applyPartitions(from, to *Endpoint, f Frame) (stopped bool, losses int) {
	for _, p := range nw.partitions {
		switch {
		case p.stops(from, to, f):
			stopped = true
			p.Affected++
		case p.covers(from, to):
			n := p.losses()
			losses = max(losses, n)
			p.Affected += uint64(min(n, 1))
		}
	}
	return stopped, losses
}

// Separated reports whether nothing passes from one node to another.
func (nw *Network) Separated(from, to *Endpoint) bool {
	return slices.ContainsFunc(nw.partitions, func(p *Partition) bool { return p.blocks(from, to) })
}

// Partitions returns the current partitions. After a change to them, call SetPartitions.
func (nw *Network) Partitions() []*Partition { return nw.partitions }

// SetPartitions replaces the partitions, and lets through what none of them stops.
func (nw *Network) SetPartitions(partitions []*Partition) {
	nw.partitions = partitions
	for _, from := range nw.endpoints {
		for _, to := range nw.endpoints {
			nw.release(from, to)
		}
	}
	nw.SetAllTimers()
}

// release delivers the frames from one node to another that were held by partitions that have ended, as if they were
// retransmitted.
func (nw *Network) release(from, to *Endpoint) {
	w := nw.wires[[2]*Endpoint{from, to}]
	if w == nil || nw.Separated(from, to) {
		return
	}
	held := w.held
	w.held = nil
	for _, f := range held {
		if slices.ContainsFunc(nw.partitions, func(p *Partition) bool { return p.stops(from, to, f) }) {
			w.held = append(w.held, f)
			continue
		}
		f.At = max(f.At, w.latest, nw.Clock.Now+int64(RetransmitDelay))
		w.latest = f.At
		nw.noteDelivered(to, f)
		nw.Arrive(to, f)
	}
}

// String says what the partition does.
func (p *Partition) String() string {
	side, others := strings.Join(p.Side, ", "), cmp.Or(strings.Join(p.Others, ", "), "the others")
	switch {
	case p.Loss > 0 && p.OneWay:
		return fmt.Sprintf("%g%% packet loss from %s to %s", float64(p.Loss)/10, side, others)
	case p.Loss > 0:
		return fmt.Sprintf("%g%% packet loss between %s and %s", float64(p.Loss)/10, side, others)
	case p.OneWay:
		return fmt.Sprintf("nothing passes from %s to %s", side, others)
	case p.Others != nil:
		return fmt.Sprintf("%s split from %s", side, others)
	}
	return side + " cut off"
}
