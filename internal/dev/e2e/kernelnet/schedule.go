package kernelnet

import (
	"math/rand/v2"
	"time"
)

// Side is one of the two programs that send each other messages through a router that drops packets.
type Side int

// The sides. Only the client dials.
const (
	Client Side = iota
	Server
)

func (s Side) String() string { return [...]string{"client", "server"}[s] }

// Other returns the peer.
func (s Side) Other() Side { return 1 - s }

// Schedule describes one run. Its arrays are indexed by Side, and its moments count from the start.
type Schedule struct {
	KeepAlive time.Duration    // also the timeout of a handshake
	Latency   time.Duration    // one way
	Listens   [2]time.Duration // when each side begins to listen
	Begins    [2]time.Duration // when the first message is sent
	Interval  [2]time.Duration // between two messages
	Messages  [2]int           // how many messages each side sends
	Outages   []Outage
	ForgetsAt time.Duration // when the router forgets the open connections, as a NAT may; 0: never
	Ends      time.Duration
}

// Outage is a time in which the router drops the packets of one side, or of both.
type Outage struct {
	From, Until time.Duration
	Drops       [2]bool
}

// Generate returns the schedule of a seed. A run takes up to ten times keepAlive, and a few seconds.
func Generate(seed uint64, keepAlive time.Duration) Schedule {
	const ms = time.Millisecond
	random := rand.New(rand.NewPCG(seed, 0))
	between := func(a, b time.Duration) time.Duration {
		return (a + time.Duration(random.Int64N(int64(b-a)))).Round(ms)
	}
	latencies := []time.Duration{ms / 4, 2 * ms, 10 * ms, 30 * ms, 75 * ms, 150 * ms}
	directions := [][2]bool{{true, true}, {true, true}, {true, false}, {false, true}}
	s := Schedule{KeepAlive: keepAlive, Latency: latencies[random.IntN(len(latencies))]}
	at := between(2*time.Second, 3*time.Second)
	if random.IntN(8) == 0 {
		at = 0 // The first dial meets the outage.
	}
	for faults := 1 + random.IntN(3); faults > 0 && at < 2*keepAlive+3*time.Second; faults-- {
		o := Outage{From: at, Drops: directions[random.IntN(len(directions))]}
		switch kind := random.IntN(8); {
		case kind == 0 && s.ForgetsAt == 0 && at > 0:
			s.ForgetsAt = at
			at += between(keepAlive/2, 2*keepAlive)
			continue
		case kind == 1: // Both sides give up.
			o.Until = at + between(4*keepAlive, 5*keepAlive)
		case kind <= 3: // The client replaces the connection.
			o.Until = at + between(keepAlive, 3*keepAlive)
		default: // TCP recovers by itself.
			o.Until = at + between(keepAlive/10, keepAlive)
		}
		s.Outages, at = append(s.Outages, o), o.Until+between(400*ms, keepAlive)
	}
	s.Ends = at + keepAlive + 3*time.Second
	for side := range s.Interval {
		s.Listens[side], s.Begins[side] = between(50*ms, 250*ms), between(350*ms, 700*ms)
		s.Interval[side] = between(100*ms, 200*ms) << random.IntN(4)
		s.Messages[side] = int((s.Ends - 2*time.Second) / s.Interval[side])
	}
	return s
}

// Vary returns the schedule for a simulated run, with the timing noise of a real run: its moments shift by up to
// jitter. Its faults also shift by up to half of the latency, because the real router drops packets midway, which a
// simulated link cannot do.
func (s Schedule) Vary(seed uint64, jitter time.Duration) Schedule {
	random := rand.New(rand.NewPCG(seed, 1))
	shift := func(at, by time.Duration) time.Duration {
		if at == 0 {
			return 0
		}
		return at + by*time.Duration(random.IntN(5)-2)/2
	}
	for side := range s.Begins {
		s.Listens[side], s.Begins[side] = shift(s.Listens[side], jitter), shift(s.Begins[side], jitter)
	}
	outages, by := s.Outages, s.Latency/2+jitter
	s.Outages, s.ForgetsAt = nil, shift(s.ForgetsAt, by)
	for _, o := range outages {
		s.Outages = append(s.Outages, Outage{shift(o.From, by), shift(o.Until, by), o.Drops})
	}
	s.Latency += time.Duration(float64(jitter) * random.Float64() * random.Float64())
	return s
}
