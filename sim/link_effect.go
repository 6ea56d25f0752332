package sim

import "slices"

// effect is a temporary disturbance of links: one episode of a fault, or a command of a script.
type effect struct {
	covers   func(Link) bool
	block    bool              // nothing passes; datagrams are lost, connections wait until they are given up
	hold     bool              // arriving packets wait, and are delivered when the hold ends
	held     Link              // the link that is held, if the effect comes from World.Hold
	shape    func(*LinkConfig) // changes the link's configuration; nil if the effect only blocks or holds
	affected uint64            // packets that it affected

	// These say what the function shape changes, so that the packets that it affects can be counted.
	slows, limitsBandwidth, loses, duplicates, reorders, resets bool
}

// begin activates an effect, on existing links and on links that are created later.
func (n *network) begin(e *effect) {
	n.effects = append(n.effects, e)
	n.refresh(e)
}

// end deactivates an effect. It does nothing if the effect is not active.
func (n *network) end(e *effect) {
	if i := slices.Index(n.effects, e); i >= 0 {
		n.effects = slices.Delete(n.effects, i, i+1)
		n.refresh(e)
		if e.slows || e.reorders {
			n.advanceArrivals() // packets in flight now arrive sooner
		}
	}
}

func (n *network) refresh(e *effect) {
	for _, l := range n.orderedLinks {
		if e.covers(l.key) {
			l.refresh()
		}
	}
}

// refresh recomputes the link's configuration from the active effects.
func (l *link) refresh() {
	passed, before := l.passes(), l.current.Bandwidth
	config := l.base
	l.effects, l.blocks, l.holds = l.effects[:0], 0, 0
	for _, e := range l.net.effects {
		if !e.covers(l.key) {
			continue
		}
		l.effects = append(l.effects, e)
		if e.block {
			l.blocks++
		}
		if e.hold {
			l.holds++
		}
		if e.shape != nil {
			e.shape(&config)
		}
	}
	if config.Bandwidth != before { // the current transmission continues at the new speed
		l.requeueCurrent()
	}
	l.current = config
	l.transmitNext()
	if passed != l.passes() {
		l.changes++
	}
	l.flush()
	// On a Realistic network, the pings of package transport close silent connections instead.
	if l.blocks > 0 && !l.net.config.Realistic {
		l.breakAfterKeepAlive()
	}
}

// breakAfterKeepAlive breaks the connections of a link that is still blocked when their keep-alive expires.
func (l *link) breakAfterKeepAlive() {
	since := l.changes
	l.net.after(l.net.config.KeepAlive, func() {
		if l.changes != since || l.blocks == 0 {
			return
		}
		for _, e := range l.net.connections(l.key) {
			if !e.broken {
				// This side loses all its packets in flight, and the other side only its last ones.
				e.breakConnection(loseAll, loseTail)
			}
			e.noticeBreak()
			e.other.noticeBreak()
		}
		l.dropLost()
	})
}

// dropLost removes the packets that are marked as lost from the link's queue, so that they do not pile up during a long
// partition.
func (l *link) dropLost() {
	waiting := l.waiting
	l.waiting = queue{}
	for p := waiting.pop(); p != nil; p = waiting.pop() {
		if p.lost {
			l.net.drop(p, DropTail)
		} else {
			l.waiting.push(p)
		}
	}
}
