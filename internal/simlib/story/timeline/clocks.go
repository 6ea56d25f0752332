package timeline

import (
	"time"

	"github.com/windtunnel/windtunnel/internal/base/eventtext"
	"github.com/windtunnel/windtunnel/sim/trace"
)

// clock is the state of a node's clocks after an event.
type clock struct {
	at, node     int           // the indexes of the event and of the node
	offset       time.Duration // how far the wall clock is off at that event
	wallPPM      int64         // how much the wall clock is too fast, in parts per million
	monotonicPPM int64         // the same for the monotonic clock
}

// findClocks fills s.clocks from the events that set a node's clock offset or drift.
func (s *scene) findClocks() {
	latest := map[int]clock{}
	for i, e := range s.events {
		if e.Kind != trace.Clock {
			continue
		}
		node := s.lanes[s.laneOf[i]].node
		c, known := latest[node]
		if known {
			c.offset += (e.At - s.events[c.at].At) * time.Duration(c.wallPPM) / 1_000_000
		}
		c.at, c.node = i, node
		if change, ok := eventtext.ParseClock(e.Text); ok {
			c.apply(change)
			latest[node] = c
			s.clocks = append(s.clocks, c)
		}
	}
}

func (c *clock) apply(change eventtext.Clock) {
	switch change.Sets {
	case eventtext.WallOffset:
		c.offset = change.Offset
	case eventtext.WallDrift:
		c.wallPPM = change.PPM
	case eventtext.MonotonicDrift:
		c.monotonicPPM = change.PPM
	}
}
