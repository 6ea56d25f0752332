package sim

import "time"

// sendDatagram draws the faults of a datagram: it is lost, delayed so that later datagrams overtake it, or sent twice.
func (l *link) sendDatagram(p *packet) {
	l.datagrams[p.class]++
	if p.delay >= 0 { // a rule has set its latency, so it gets no random faults
		l.send(p)
		return
	}
	if l.drawChance(&l.streams.loss, "loss", l.current.Loss, p) {
		l.countAffected(func(e *effect) bool { return e.loses })
		l.net.drop(p, DropLoss)
		return
	}
	if l.drawChance(&l.streams.duplicate, "duplicate", l.current.Duplicate, p) {
		l.countAffected(func(e *effect) bool { return e.duplicates })
		l.net.stats.Duplicated++
		duplicate := l.net.copyPacket(p)
		l.datagrams[p.class]++
		l.sendReordered(duplicate)
	}
	l.sendReordered(p)
}

// heldBackLevels is the number of possible delays of a reordered datagram; level 0 is the shortest.
const heldBackLevels = 16

func (l *link) sendReordered(p *packet) {
	if l.drawChance(&l.streams.reorder, "reorder", l.current.Reorder, p) {
		l.countAffected(func(e *effect) bool { return e.reorders })
		level := l.net.choose(l.faultStream(&l.streams.heldBack, "held back"), heldBackLevels, nil)
		l.describeChoice(l.streams.heldBack, level, "is held back", p)
		p.heldBack = l.current.ReorderBy * time.Duration(level+1) / heldBackLevels
	}
	l.send(p)
}
