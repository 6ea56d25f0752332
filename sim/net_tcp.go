package sim

import (
	"fmt"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/internal/base/tcptime"
	"github.com/windtunnel/windtunnel/sim/choice"
)

// This file is the TCP of a realistic network: what a link has dropped is retransmitted with backoff, and holds up all
// that follows it. Times are those at which segments reach the far end of their link.

// segment is a message, or else a frame.
type segment struct {
	message *packet
	frame   frame
}

// frame is what a connection carries besides messages. Frames take no bandwidth, are not held, and are not traced.
type frame uint8

const (
	framePing frame = iota
	framePong
	frameLost // in place of a message that is sent after a break
	frameEnd  // FIN
)

// The retransmissions after which Linux gives up a connection, and one that its process has closed.
const maxRetransmissions, maxOrphanRetransmissions = 15, 8

// sender is the sending half of one side of a connection.
type sender struct {
	blackHoled bool
	timer      *ticket       // nil while all is acknowledged
	timeout    time.Duration // the first one
	expiries   int           // of the timer: one for the loss probe, and one for each retransmission
	missing    []segment     // dropped, or behind one that was
	unsent     []segment     // After a timeout, new data waits for an acknowledgement.
}

func (e *conn) blackHole() { e.sender.blackHoled, e.other.sender.blackHoled = true, true }

// carries draws whether a link takes one segment to its far end.
func (l *link) carries() bool {
	if l.blocks > 0 {
		l.countAffected(func(e *effect) bool { return e.block })
		return false
	}
	if l.drawChance(&l.streams.loss, "loss", l.current.Loss, nil) {
		l.countAffected(func(e *effect) bool { return e.loses })
		return false
	}
	return true
}

// reachesPeer draws whether one segment of this side reaches the kernel of the other.
func (e *conn) reachesPeer() bool {
	return !e.sender.blackHoled && e.other.endpoint.host.state == hostUp && e.link.carries()
}

// typicalLatency is the median.
func (l *link) typicalLatency() time.Duration { return l.current.Latency.at(latencyLevels / 2) }

func (e *conn) roundTrip() time.Duration {
	return e.link.typicalLatency() + e.other.link.typicalLatency()
}

// drawTimer chooses a time within a range.
func (l *link) drawTimer(shortest, longest time.Duration) time.Duration {
	const levels = 32
	if l.streams.timer == nil {
		l.streams.timer = choice.NewStream(choice.Delay, l.key.String()+"/timer")
	}
	level := l.net.choose(l.streams.timer, levels, nil)
	extra := (longest - shortest) * time.Duration(level) / (levels - 1)
	if l.net.world.Keeping() {
		l.describeChoice(l.streams.timer, level, fmt.Sprintf("retries %v later", extra), nil)
	}
	return shortest + extra
}

// frameInTransit is a frame on its link.
type frameInTransit struct {
	ticket ticket
	from   *conn
	frame  frame
}

func (f *frameInTransit) fire() { f.from.segmentDue(segment{frame: f.frame}) }

func (e *conn) sendFrame(kind frame) {
	w, f := e.endpoint.net.world, &frameInTransit{from: e, frame: kind}
	f.ticket.callback, e.keeper.sent = f, true
	w.scheduleAt(&f.ticket, w.now+e.link.typicalLatency(), netRank, w.event)
}

// segmentDue is called when a new segment of this side is due at the other.
func (e *conn) segmentDue(next segment) {
	switch s := &e.sender; {
	case s.expiries > 1:
		s.unsent = append(s.unsent, next)
	case !e.reachesPeer():
		s.missing = append(s.missing, next)
		e.awaitAcknowledgement()
	case len(s.missing) > 0:
		s.missing = append(s.missing, next)
		if timer := s.timer; e.other.reachesPeer() { // Its selective acknowledgement shows the gap.
			e.endpoint.net.after(e.roundTrip(), func() {
				if s.timer == timer {
					e.retransmit()
				}
			})
		}
	default:
		e.other.receive(next)
		e.acknowledge()
	}
}

// awaitAcknowledgement starts the timer, unless it runs.
func (e *conn) awaitAcknowledgement() {
	if s := &e.sender; s.timer == nil {
		s.timeout = e.link.drawTimer(tcptime.FirstTimeout(e.roundTrip()))
		s.timer = e.endpoint.net.after(e.link.drawTimer(min(2*e.roundTrip(), s.timeout), s.timeout), e.expire)
	}
}

// expire is called when no acknowledgement has come in time.
func (e *conn) expire() {
	s, net := &e.sender, e.endpoint.net
	isOrphan := e.noticed && (e.other.noticed || s.expiries > maxOrphanRetransmissions)
	if isOrphan || s.expiries > maxRetransmissions || e.endpoint.host.state != hostUp {
		e.stopRetransmitting()
		e.breakConnection(loseAll, loseNone)
		e.notice()
		return
	}
	wait := tcptime.Backoff(s.timeout, s.expiries)
	s.expiries++
	s.timer = net.after(wait, e.expire)
	net.traceLink(e.link.key, "retransmits")
	e.retransmit()
}

func (e *conn) retransmit() {
	if !e.reachesPeer() {
		return
	}
	missing := e.sender.missing
	e.sender.missing = nil
	for _, next := range missing {
		e.other.receive(next)
	}
	e.acknowledge()
}

// acknowledge is called when all that this side has sent has arrived. It has also acknowledged the other side's data.
func (e *conn) acknowledge() {
	if len(e.other.sender.missing) == 0 {
		e.other.resume(e.other.link.typicalLatency())
	}
	if !e.other.reachesPeer() {
		e.awaitAcknowledgement()
		return
	}
	if e.other.noticed && !e.noticed {
		e.endpoint.net.after(e.other.link.typicalLatency(), e.receiveEnd) // a reset
	}
	e.resume(e.roundTrip())
}

// resume ends the backoff. What has waited for that is due after some time.
func (e *conn) resume(after time.Duration) {
	s, net := &e.sender, e.endpoint.net
	if s.timer == nil {
		return
	}
	net.world.cancel(s.timer)
	s.timer = nil
	if s.expiries <= 1 {
		s.expiries = 0
		return
	}
	net.after(after, func() {
		unsent := s.unsent
		s.expiries, s.unsent = 0, nil
		if len(unsent) > 0 {
			s.missing = append(s.missing, unsent...)
			e.retransmit()
		}
		if len(s.missing) > 0 {
			e.awaitAcknowledgement()
		}
	})
}

// stopRetransmitting drops all that has not arrived. Nothing may follow that gap.
func (e *conn) stopRetransmitting() {
	s, net := &e.sender, e.endpoint.net
	if s.timer != nil {
		net.world.cancel(s.timer)
	}
	rest := slices.Concat(s.missing, s.unsent)
	*s = sender{blackHoled: s.blackHoled}
	for _, next := range rest {
		if next.message != nil {
			e.loseTail(loseAll)
			net.drop(next.message, DropTail)
		}
	}
}

// receive passes a segment of the other side to this one.
func (e *conn) receive(next segment) {
	e.keeper.received.Reads++
	switch p := next.message; {
	case p != nil && p.lost:
		e.endpoint.net.drop(p, DropTail)
	case p != nil:
		e.endpoint.net.deliver(p)
	case next.frame == framePong:
		e.keeper.received.Pongs++
	case next.frame == frameEnd:
		e.receiveEnd()
	case next.frame == framePing:
		e.endpoint.node.whenRunning(func() {
			if !e.noticed {
				e.sendFrame(framePong)
			}
		})
	}
}

// receiveEnd has this side notice the break, behind the messages that are still to come.
func (e *conn) receiveEnd() {
	if from := e.other; from.inTransit > from.lost {
		from.noticeFollows = true
	} else {
		e.notice()
	}
}
