package tcptime

import (
	"iter"
	"slices"
	"time"
)

// Path is one direction of a simulated connection. It may use the clock of either end of the link.
type Path[T any] interface {
	Now() time.Duration
	After(d time.Duration, f func()) (cancel func())
	// Draw chooses a number below n. The default is 0.
	Draw(n int) int
	Latency() time.Duration
	// Carries makes a random choice, and reports whether one packet reaches the kernel of the peer.
	Carries() bool
	// Deliver gets each segment once, in order.
	Deliver(T)
	// Responded is called when the peer's response to a packet gets through. The response is a reset if the peer has no
	// socket any more.
	Responded()
	// TimedOut is called before each retransmission by the timer. It may call Sender.Stop to give up.
	TimedOut(retransmissions int)
}

// Sender is the sending half of one side of a connection. While no packet is lost, it keeps no segments, makes no
// random choices and sets no timer. Whether a packet and its acknowledgement pass is decided at the same moment.
type Sender[T any] struct {
	Path Path[T]
	Peer *Sender[T] // the other direction

	queue           []segment[T] // the unacknowledged segments; the caller's flow control bounds their number
	delivered, sent int          // how many segments at the front of queue are delivered, and sent
	acknowledged    int          // number of segments that have left queue
	packets         int          // number of transmissions from queue

	state           state
	retransmissions int // retransmissions by the timer since the last progress
	cancelTimer     func()
	estimates       estimates // the timeouts and the window; drawn at random when queue gets its first segment
	history         history   // earlier losses and late acknowledgements, which affect the estimates
}

type state uint8

const (
	open       state = iota // New data restarts the timer of the tail loss probe.
	probed                  // New data still restarts the timer and postpones the timeout, without a second probe.
	recovering              // An acknowledgement has shown a loss.
	backingOff              // New data waits for an acknowledgement.
)

type segment[T any] struct {
	content T
	arrived bool
	packet  int           // the number of the latest packet that carried the segment
	sentAt  time.Duration // when that packet was sent
}

// Send transmits a segment, or queues it.
func (s *Sender[T]) Send(content T) {
	if !s.IsIdle() {
		s.queue = append(s.queue, segment[T]{content: content})
		if s.state != backingOff && len(s.queue) <= s.estimates.window {
			s.transmit(s.sent, len(s.queue))
			s.scheduleProbe()
		}
		return
	}
	s.history.decayLateness()
	s.queue = append(s.queue, segment[T]{content: content})
	s.transmit(0, 1)
	if !s.IsIdle() {
		s.estimates = s.history.estimate(s.roundTrip(), s.Path.Draw)
		s.scheduleProbe()
	}
}

// IsIdle reports whether all segments are acknowledged.
func (s *Sender[T]) IsIdle() bool { return len(s.queue) == 0 }

// Unacknowledged returns the segments that the sender still has, the oldest first.
func (s *Sender[T]) Unacknowledged() iter.Seq[T] {
	return func(yield func(T) bool) {
		for _, next := range s.queue {
			if !yield(next.content) {
				return
			}
		}
	}
}

// Stop makes the sender idle, and returns the segments that it has not delivered.
func (s *Sender[T]) Stop() (lost []T) {
	for _, next := range s.queue[s.delivered:] {
		lost = append(lost, next.content)
	}
	s.stopTimer()
	s.remove(len(s.queue))
	s.state = open
	return lost
}

func (s *Sender[T]) remove(n int) {
	s.queue, s.acknowledged = slices.Delete(s.queue, 0, n), s.acknowledged+n
	s.delivered, s.sent, s.retransmissions = max(s.delivered-n, 0), max(s.sent-n, 0), 0
}

func (s *Sender[T]) roundTrip() time.Duration { return s.Path.Latency() + s.Peer.Path.Latency() }

// transmit sends a part of the queue in one packet.
func (s *Sender[T]) transmit(from, to int) {
	s.packets++
	s.sent = max(s.sent, to)
	arrives := s.Path.Carries()
	for i := from; i < to; i++ {
		next := &s.queue[i]
		next.arrived, next.packet, next.sentAt = next.arrived || arrives, s.packets, s.Path.Now()
	}
	if !arrives {
		return
	}
	for s.delivered < len(s.queue) && s.queue[s.delivered].arrived {
		s.delivered++
		s.Path.Deliver(s.queue[s.delivered-1].content)
	}
	if !s.Peer.IsIdle() { // Each packet acknowledges the other direction.
		s.Peer.expectAcknowledgement(s.Path.Latency())
	}
	if !s.Peer.Path.Carries() {
		return
	}
	if s.delivered == len(s.queue) && s.state != backingOff {
		s.history.noteLateAck(s.Path.Now())
		s.Stop()
	} else {
		s.expectAcknowledgement(s.roundTrip())
	}
	s.Path.Responded()
}

// expectAcknowledgement schedules an acknowledgement of the segments that have reached the peer so far.
func (s *Sender[T]) expectAcknowledgement(after time.Duration) {
	upTo, packet := s.acknowledged+s.delivered, 0
	for _, next := range s.queue[:s.sent] {
		if next.arrived {
			packet = max(packet, next.packet)
		}
	}
	if packet == 0 {
		return
	}
	if s.delivered == 0 && s.state != backingOff { // The sender may wait for more evidence of a gap.
		after += drawBetween(0, s.roundTrip()+delayedAck, 5, s.Path.Draw)
	}
	s.Path.After(after, func() { s.acknowledge(upTo-s.acknowledged, packet) })
}

// acknowledge handles an acknowledgement. delivered is the number of segments of the queue that it covers, and packet
// is the number of the latest packet that has arrived.
func (s *Sender[T]) acknowledge(delivered, packet int) {
	if delivered < 0 || s.IsIdle() {
		return
	}
	if delivered > 0 {
		s.history.noteLateAck(s.Path.Now())
		s.remove(delivered)
	}
	switch {
	case s.IsIdle():
		s.Stop()
	case delivered > 0, !s.queue[0].arrived && s.queue[0].packet < packet:
		s.state, s.history.hadLoss = recovering, true
		s.setTimer(s.estimates.timeout, s.expire)
		upTo := len(s.queue)
		if s.delivered < s.sent && s.estimates.recoversSlowly {
			s.state, upTo = backingOff, s.sent
		}
		s.transmit(0, upTo)
	}
}

// scheduleProbe restarts the timer of the tail loss probe after new data, as tcp_schedule_loss_probe does in Linux. A
// sender that writes at least every second round trip keeps postponing the timer, and so backs off only when its
// congestion window is full.
func (s *Sender[T]) scheduleProbe() {
	if s.IsIdle() || s.state == recovering {
		return
	}
	s.history.noteOverdue(s.Path.Now())
	wait := s.estimates.probeTimeout
	if s.sent == 1 {
		wait += minTimeout
	}
	if left := s.timeLeft(); left > 0 {
		wait = min(wait, left+s.estimates.slack)
	}
	s.setTimer(wait, s.probe)
}

// timeLeft returns the time until the oldest segment is overdue.
func (s *Sender[T]) timeLeft() time.Duration {
	return s.queue[0].sentAt + s.estimates.timeout - s.Path.Now()
}

// probe sends a tail loss probe: the unsent data, or else the last segment again.
func (s *Sender[T]) probe() {
	if s.state == probed {
		s.setTimer(max(s.timeLeft(), 0), s.expire)
		return
	}
	s.state, s.history.hadLoss = probed, true
	s.setTimer(s.estimates.timeout, s.expire)
	s.transmit(min(s.sent, len(s.queue)-1), len(s.queue))
}

// expire retransmits the oldest segment. The kernel adds the next segments if they fit into the packet.
func (s *Sender[T]) expire() {
	s.Path.TimedOut(s.retransmissions)
	if s.IsIdle() {
		return
	}
	s.state = backingOff
	s.retransmissions++
	s.setTimer(Backoff(s.estimates.timeout, s.retransmissions), s.expire)
	if s.estimates.resendsAllAtOnce {
		s.transmit(0, s.sent)
	} else {
		s.transmit(0, 1)
	}
}

func (s *Sender[T]) setTimer(d time.Duration, f func()) {
	s.stopTimer()
	s.cancelTimer = s.Path.After(d, func() {
		s.cancelTimer = nil
		f()
	})
}

func (s *Sender[T]) stopTimer() {
	if s.cancelTimer != nil {
		s.cancelTimer()
		s.cancelTimer = nil
	}
}
