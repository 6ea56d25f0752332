package tcptime

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

const ms = time.Millisecond

// times holds numbers of milliseconds.
type times = []time.Duration

type event struct {
	at time.Duration
	do func()
}

// link implements Path for both directions of a connection, with a round trip of 20 ms.
type link struct {
	now       time.Duration
	events    []*event
	carries   func() bool // reports whether the next packet arrives
	draw      func(n int) int
	delivered []int
}

func (l *link) Now() time.Duration     { return l.now }
func (l *link) Draw(n int) int         { return l.draw(n) }
func (l *link) Latency() time.Duration { return 10 * ms }
func (l *link) Carries() bool          { return l.carries() }
func (l *link) Deliver(n int)          { l.delivered = append(l.delivered, n) }
func (l *link) Responded()             {}
func (l *link) TimedOut(int)           {}

func (l *link) After(d time.Duration, f func()) func() {
	e := &event{l.now + d, f}
	l.events = append(l.events, e)
	return func() { e.do = func() {} }
}

func (l *link) run() {
	for len(l.events) > 0 {
		slices.SortStableFunc(l.events, func(a, b *event) int { return cmp.Compare(a.at, b.at) })
		next := l.events[0]
		l.now, l.events = next.at, l.events[1:]
		next.do()
	}
}

func (l *link) connect() *Sender[int] {
	s := &Sender[int]{Path: l}
	s.Peer = &Sender[int]{Path: l, Peer: s}
	return s
}

// The link loses all packets for two seconds. Each case has the times of the writes, and the times at which packets
// then leave. A probe is TCP's tail loss probe.
func TestWhenPacketsLeaveDuringAnOutage(t *testing.T) {
	for name, c := range map[string]struct{ writes, packets times }{
		"a probe, then backoff":             {times{0}, times{0, 220, 440, 880, 1760, 3520}},
		"new data waits during backoff":     {times{0, 500}, times{0, 220, 440, 880, 1760, 3520}},
		"new data restarts the probe timer": {times{0, 100, 300}, times{0, 100, 140, 300, 340, 780, 1660, 3420}},
	} {
		var packets times
		l := &link{draw: func(int) int { return 0 }}
		l.carries = func() bool {
			if len(l.delivered) == 0 {
				packets = append(packets, l.now/ms)
			}
			return l.now > 2*time.Second
		}
		s := l.connect()
		for _, at := range c.writes {
			l.After(at*ms, func() { s.Send(0) })
		}
		l.run()
		require.Equal(t, c.packets, packets, name)
		require.Len(t, l.delivered, len(c.writes), name)
	}
}

func TestAHealthyLinkCostsNoTimerAndNoChoice(t *testing.T) {
	l := &link{carries: func() bool { return true }}
	l.connect().Send(7)
	require.Equal(t, []int{7}, l.delivered)
	require.Empty(t, l.events)
}

func TestEachSegmentArrivesOnceAndInOrder(t *testing.T) {
	for seed := range uint64(200) {
		random := rand.New(rand.NewPCG(seed, 0))
		l := &link{draw: random.IntN, carries: func() bool { return random.Uint64N(10) > seed%7 }}
		s, at := l.connect(), time.Duration(0)
		var want []int
		for n := range 40 {
			at, want = at+ms<<random.IntN(10), append(want, n)
			l.After(at, func() { s.Send(n) })
			l.After(at+ms<<random.IntN(10), func() { s.Peer.Send(-1) })
		}
		l.run()
		require.Len(t, l.delivered, 2*len(want), "seed %d", seed)
		require.Equal(t, want, slices.DeleteFunc(l.delivered, func(n int) bool { return n < 0 }), "seed %d", seed)
		require.True(t, s.IsIdle() && s.Peer.IsIdle(), "seed %d", seed)
	}
}
