package tcptime

import "time"

// estimates are what the kernel derives from all earlier packets of a connection. The model draws them at random.
type estimates struct {
	timeout          time.Duration // before the first retransmission
	probeTimeout     time.Duration // before a tail loss probe
	slack            time.Duration // how late the retransmission timer may fire, so that new data can still restart it
	window           int           // the congestion window, in segments
	resendsAllAtOnce bool          // whether all segments fit into one retransmission
	recoversSlowly   bool          // whether new data waits until a gap is filled
}

// history records earlier losses and late acknowledgements, which widen the ranges from which estimates are drawn.
type history struct {
	hadLoss bool // The congestion window may have shrunk.
	// lateBy is how late an acknowledgement has come recently. The kernel may have measured that as a round trip.
	lateBy    time.Duration
	stalled   bool // An acknowledgement is missing since stalledAt.
	stalledAt time.Duration
}

// noteOverdue records that an acknowledgement is overdue.
func (h *history) noteOverdue(now time.Duration) {
	if !h.stalled {
		h.stalled, h.stalledAt = true, now
	}
}

// noteLateAck records that an overdue acknowledgement has arrived, and how late it was.
func (h *history) noteLateAck(now time.Duration) {
	if h.stalled {
		h.stalled, h.lateBy = false, max(h.lateBy, now-h.stalledAt)
	}
}

// decayLateness reduces lateBy by an eighth. It is called for each normal round trip.
func (h *history) decayLateness() { h.lateBy -= h.lateBy / 8 }

func (h *history) estimate(roundTrip time.Duration, draw func(n int) int) estimates {
	const initialWindow, minWindow = 10, 2
	shortest, longest := FirstTimeout(roundTrip)
	variant := draw(8)
	e := estimates{
		timeout:          Between(shortest, longest, draw),
		probeTimeout:     2 * drawBetween(roundTrip, roundTrip+roundTrip/8+delayedAck, 7, draw),
		window:           initialWindow,
		resendsAllAtOnce: variant&1 == 0,
		recoversSlowly:   variant&2 != 0,
	}
	if variant&4 != 0 {
		e.slack = e.timeout / 8
	}
	if h.hadLoss {
		e.window -= draw(initialWindow - minWindow + 1)
	}
	if h.lateBy > minTimeout && draw(2) == 1 {
		late := drawBetween(0, h.lateBy, 16, draw)
		e.timeout, e.probeTimeout = min(e.timeout+late*3/2, maxTimeout), e.probeTimeout+late/4
	}
	return e
}

// Between draws a time within a range. draw returns a number below n, and 0 selects the shortest time.
func Between(shortest, longest time.Duration, draw func(n int) int) time.Duration {
	return drawBetween(shortest, longest, 32, draw)
}

// drawBetween draws one of levels evenly spaced times from shortest to longest.
func drawBetween(shortest, longest time.Duration, levels int, draw func(n int) int) time.Duration {
	return shortest + (longest-shortest)*time.Duration(draw(levels))/time.Duration(levels-1)
}
