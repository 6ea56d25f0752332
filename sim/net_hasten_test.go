package sim

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
)

// slowUntil makes all links very slow, from now until the given virtual time has passed.
func slowUntil(w *World, end time.Duration) {
	slow := slowLink(strengths - 1) // the highest strength of this fault
	slow.covers = func(Link) bool { return true }
	w.net.begin(slow)
	w.After(end, "the links recover", func() { w.net.end(slow) })
}

// Messages that are in transit when a slow link recovers arrive within the link's normal latency, and the packets of
// each class stay in order.
//
// overLink runs the World, and returns what node b has received. Its sender sends the message "first", and then calls
// the given function.
func TestMessagesInTransitArriveSoonAfterTheLinkRecovers(t *testing.T) {
	const recovers, slowest = 2 * time.Second, 1500 * time.Microsecond
	late := 0 // messages that were in transit for longer than the normal latency
	forEachSeed(t, 20, func(seed uint64) {
		for _, kind := range []string{"tcp", "udp"} {
			w := worldWithNet(seed, NetworkConfig{})
			received := overLink(t, w, kind, func(env core.Env, e core.Endpoint) {
				nap(t, env, time.Second-time.Duration(env.Now()))
				slowUntil(w, recovers-time.Second)
				for i := range 40 {
					m := core.Message{Class: core.Class(i % 2), Body: fmt.Appendf(nil, "%02d", i/2)}
					require.NoError(t, e.Send(env.Context(), "b:7000", m))
				}
				nap(t, env, recovers-time.Duration(env.Now()))
				require.NoError(t, e.Send(env.Context(), "b:7000", normalMessage("after")))
			})
			require.Len(t, received, 42)
			last := map[core.Class]string{}
			for _, g := range received[1:] {
				require.LessOrEqual(t, g.at, recovers+slowest)
				if g.at > recovers {
					late++
				}
				if kind == "tcp" {
					require.Less(t, last[g.class], g.text, "class %v", g.class)
				}
				last[g.class] = g.text
			}
		}
	})
	require.Greater(t, late, 100)
}

func TestARulesDelayOutlastsASlowLink(t *testing.T) {
	w := worldWithNet(1, fixedLatency())
	w.AddRule("late", func(p Packet) Verdict {
		if string(p.Body) == "late" {
			return DeliverAfter(10 * time.Second)
		}
		return NextRule()
	})
	received := overLink(t, w, "tcp", func(env core.Env, e core.Endpoint) {
		nap(t, env, time.Second-time.Duration(env.Now()))
		slowUntil(w, time.Second)
		require.NoError(t, e.Send(env.Context(), "b:7000", normalMessage("late")))
		require.NoError(t, e.Send(env.Context(), "b:7000", normalMessage("behind it")))
	})
	require.Equal(t, []string{"first", "late", "behind it"}, texts(received))
	require.Equal(t, 11*time.Second, received[1].at)
	require.Equal(t, 11*time.Second, received[2].at)
}

func TestADelayedMessageDoesNotInheritTheLatencyOfEarlierMessages(t *testing.T) {
	w := worldWithNet(1, NetworkConfig{})
	received := overLink(t, w, "tcp", func(env core.Env, e core.Endpoint) {
		nap(t, env, time.Second-time.Duration(env.Now()))
		slowUntil(w, time.Millisecond)
		for range 20 {
			require.NoError(t, e.Send(env.Context(), "b:7000", normalMessage("slow")))
		}
		w.AddRule("late", func(Packet) Verdict { return DeliverAfter(10 * time.Millisecond) })
		require.NoError(t, e.Send(env.Context(), "b:7000", normalMessage("late")))
	})
	require.Len(t, received, 22)
	require.Equal(t, 1011*time.Millisecond, received[21].at)
}

func TestADialOverASlowLinkEndsInTime(t *testing.T) {
	for name, test := range map[string]struct {
		latency time.Duration
		slow    bool          // the link is slow until 1 s
		latest  time.Duration // when the dial has ended
		fails   bool
	}{
		"link that recovers":  {latency: time.Millisecond, slow: true, latest: time.Second + 2*time.Millisecond},
		"link without faults": {latency: 2 * time.Second, latest: 3 * time.Second, fails: true},
	} {
		t.Run(name, func(t *testing.T) {
			forEachSeed(t, 20, func(seed uint64) {
				w := worldWithNet(seed, NetworkConfig{Link: LinkConfig{Latency: ConstantLatency(test.latency)}})
				var received []receivedMessage
				w.AddNode("b", recordingNode(w, "tcp", &received))
				if test.slow {
					slowUntil(w, time.Second)
				}
				w.Workload(w.AddNode("a", idleNode), "send", func(env core.Env) {
					err := listen(t, env, "tcp", ":0").Send(env.Context(), "b:7000", normalMessage("first"))
					require.Equal(t, test.fails, err != nil, "%v", err)
					require.LessOrEqual(t, w.Now(), test.latest)
				})
				mustRun(t, w)
			})
		})
	}
}
