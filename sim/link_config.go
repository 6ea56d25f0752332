package sim

import (
	"fmt"
	"time"
)

// Link is one direction between two nodes.
type Link struct{ From, To string }

func (l Link) String() string { return l.From + ">" + l.To }

// perMille is the denominator of the probabilities in LinkConfig.
const perMille = 1000

// LinkConfig configures one directed link. The zero value has no latency, unlimited bandwidth and no faults.
//
// Loss, Duplicate and Reorder apply to datagrams ("udp") only. A "tcp" connection can only break (Reset, World.Cut) or
// wait (latency, bandwidth, hold, partition). If the network is configured as Realistic, Loss also makes TCP
// retransmit.
type LinkConfig struct {
	Latency   Latency
	Loss      int           // udp: packets in a thousand that are lost, 0 to 1000
	Duplicate int           // udp: packets in a thousand that arrive twice, 0 to 1000
	Reorder   int           // udp: packets in a thousand that are delayed by up to ReorderBy, 0 to 1000
	ReorderBy time.Duration // udp: the longest that a reordered packet is delayed; 0 means 10 ms
	Reset     int           // tcp: sends in a thousand that break the connection, 0 to 1000
	Bandwidth int           // bytes per second, with 32 bytes of header per packet; 0 means unlimited
	Queue     int           // messages of one class in transit or not yet received; 0 means 4096
}

const (
	defaultReorderBy = 10 * time.Millisecond
	defaultQueue     = 4096
	headerBytes      = 32 // added to each packet's body where bandwidth is limited
)

func (c LinkConfig) withDefaults() LinkConfig {
	if c.ReorderBy == 0 {
		c.ReorderBy = defaultReorderBy
	}
	if c.Queue == 0 {
		c.Queue = defaultQueue
	}
	return c
}

func (c LinkConfig) validate(field string) error {
	if err := c.Latency.validate(field + ".Latency"); err != nil {
		return err
	}
	for _, rate := range []struct {
		name  string
		value int
	}{{"Loss", c.Loss}, {"Duplicate", c.Duplicate}, {"Reorder", c.Reorder}, {"Reset", c.Reset}} {
		if rate.value < 0 || rate.value > perMille {
			return fmt.Errorf("sim: config: %s.%s is %d: want 0 to %d",
				field, rate.name, rate.value, perMille)
		}
	}
	switch {
	case c.ReorderBy < 0 || c.ReorderBy > maxLatency:
		return fmt.Errorf("sim: config: %s.ReorderBy is %v: want 0 to %v", field, c.ReorderBy, maxLatency)
	case c.Bandwidth < 0:
		return fmt.Errorf("sim: config: %s.Bandwidth is %d: want 0 (endless) or more", field, c.Bandwidth)
	case c.Queue < 0:
		return fmt.Errorf("sim: config: %s.Queue is %d: want 0 (4096) or more", field, c.Queue)
	}
	return nil
}
