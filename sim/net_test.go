package sim

import (
	"context"
	"encoding/binary"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/trace"
)

// worldWithNet returns a World that draws only what the test configures. With the stalls Quiet, no task is ever
// delayed.
func worldWithNet(seed uint64, config NetworkConfig) *World {
	return NewWorld(Config{
		Chooser: choice.NewSeeded(seed), Stalls: Quiet(), Keep: trace.All, Network: config,
	})
}

// fixedLatency gives every packet a latency of one millisecond.
func fixedLatency() NetworkConfig {
	return NetworkConfig{Link: LinkConfig{Latency: ConstantLatency(time.Millisecond)}}
}

// idleNode boots a node that does nothing on its own.
func idleNode(core.Env) {}

// receivedMessage is a message as a test's receiver saw it.
type receivedMessage struct {
	from  core.Address
	class core.Class
	text  string
	at    time.Duration
}

// recordingNode boots a node that listens at port 7000 and keeps everything that it receives.
func recordingNode(w *World, kind string, into *[]receivedMessage) func(core.Env) {
	return func(env core.Env) {
		e, err := env.Listen(kind, ":7000")
		if err != nil {
			panic(err)
		}
		for {
			from, m, err := e.Recv(env.Context())
			if err != nil {
				return
			}
			*into = append(*into, receivedMessage{from, m.Class, string(m.Body), w.Now()})
		}
	}
}

func TestPeersSeeTheIdentityOfANode(t *testing.T) {
	w := worldWithNet(1, fixedLatency())
	for _, name := range []string{"a", "b"} {
		node := w.AddNode(name, idleNode)
		w.Workload(node, "send", func(env core.Env) {
			e, err := env.Listen("tcp", ":7000")
			require.NoError(t, err)
			require.NoError(t, e.Send(env.Context(), "c:7000", core.Message{Body: []byte("x")}))
		})
		if name == "a" {
			node.SetIdentity("ann", "client")
		}
	}
	seen := map[core.Address]*core.Peer{}
	w.Workload(w.AddNode("c", idleNode), "receive", func(env core.Env) {
		e, err := env.Listen("tcp", ":7000")
		require.NoError(t, err)
		for range 2 {
			from, m, err := e.Recv(env.Context())
			require.NoError(t, err)
			seen[from] = m.Peer
		}
	})
	require.Nil(t, w.Run())
	require.Equal(t, map[core.Address]*core.Peer{"a": {Name: "ann", Role: "client"}, "b": nil}, seen)
}

// texts returns the texts of received messages.
func texts(all []receivedMessage) []string {
	var texts []string
	for _, g := range all {
		texts = append(texts, g.text)
	}
	return texts
}

func normalMessage(text string) core.Message {
	return core.Message{Class: core.Normal, Body: []byte(text)}
}

func listen(t require.TestingT, env core.Env, kind, addr string) core.Endpoint {
	e, err := env.Listen(kind, addr)
	require.NoError(t, err)
	return e
}

// mustRun runs w. If the run fails, so does the test, with the run's failure and its faults.
func mustRun(t testing.TB, w *World) {
	t.Helper()
	if f := w.Run(); f != nil {
		t.Fatalf("%v\n%s\n%s", f, f.Stack, w.FaultSummary())
	}
}

// number and numberOf encode and decode numbers that identify messages.
func number(n uint64) []byte { return binary.BigEndian.AppendUint64(nil, n) }

func numberOf(body []byte) uint64 { return binary.BigEndian.Uint64(body) }

func TestMessageTakesOneRoundTripToDialAndOneTripToArrive(t *testing.T) {
	w := worldWithNet(1, fixedLatency())
	var received []receivedMessage
	w.AddNode("b", recordingNode(w, "tcp", &received))
	w.Workload(w.AddNode("a", idleNode), "send", func(env core.Env) {
		e := listen(t, env, "tcp", "a:0")
		require.NoError(t, e.Send(env.Context(), "b:7000", normalMessage("one")))
		require.Equal(t, 2*time.Millisecond, w.Now())
		require.NoError(t, e.Send(env.Context(), "b:7000", normalMessage("two")))
		require.Equal(t, 2*time.Millisecond, w.Now())
		require.NoError(t, env.Sleep(env.Context(), time.Second))
	})
	mustRun(t, w)
	at, ok := w.LastDelivered("a", "b")
	require.True(t, ok)
	require.Equal(t, 3*time.Millisecond, at)
	for _, nothing := range []Link{{"b", "a"}, {"a", "nobody"}} {
		_, ok = w.LastDelivered(nothing.From, nothing.To)
		require.False(t, ok)
	}
	require.Equal(t, []receivedMessage{
		{"a", core.Normal, "one", 3 * time.Millisecond}, {"a", core.Normal, "two", 3 * time.Millisecond},
	}, received)
}

func TestFromIsTheNodeNameAndAnswersUseTheSameConnection(t *testing.T) {
	for _, kind := range []string{"tcp", "udp"} {
		w := worldWithNet(1, fixedLatency())
		w.AddNode("b", func(env core.Env) {
			e := listen(t, env, kind, "b:7000")
			require.Error(t, e.Send(env.Context(), "a", normalMessage("too early")))
			from, m, err := e.Recv(env.Context())
			require.NoError(t, err)
			require.NoError(t, e.Send(env.Context(), from, normalMessage("re: "+string(m.Body))))
		})
		w.Workload(w.AddNode("a", idleNode), "call", func(env core.Env) {
			e := listen(t, env, kind, ":0")
			require.NoError(t, env.Sleep(env.Context(), time.Millisecond))
			require.NoError(t, e.Send(env.Context(), "b:7000", normalMessage("hello")))
			from, m, err := e.Recv(env.Context())
			require.NoError(t, err)
			require.Equal(t, core.Address("b"), from)
			require.Equal(t, "re: hello", string(m.Body))
		})
		mustRun(t, w)
	}
}

func TestSendToANameWithoutConnectionIsDefinitelyNotDelivered(t *testing.T) {
	w := worldWithNet(1, fixedLatency())
	w.Workload(w.AddNode("a", idleNode), "send", func(env core.Env) {
		err := listen(t, env, "tcp", ":0").Send(env.Context(), "b", normalMessage("x"))
		require.ErrorIs(t, err, core.ErrDefinite)
		require.ErrorIs(t, err, core.ErrUnreachable)
	})
	mustRun(t, w)
}

func TestListenClaimsAddressesUntilTheyAreFreed(t *testing.T) {
	w := worldWithNet(1, fixedLatency())
	n := w.AddNode("a", idleNode)
	w.Workload(n, "listen", func(env core.Env) {
		first := listen(t, env, "tcp", "a:7000")
		require.Equal(t, core.Address("a:7000"), first.Addr())
		_, err := env.Listen("tcp", ":7000")
		require.ErrorIs(t, err, core.ErrAddressInUse)
		listen(t, env, "udp", "a:7000") // each network has its own ports
		require.NoError(t, first.Close())
		require.ErrorIs(t, first.Close(), core.ErrClosed)
		listen(t, env, "tcp", "127.0.0.1:7000")

		free, other := listen(t, env, "tcp", "a:0"), listen(t, env, "tcp", ":0")
		require.Equal(t, core.Address("a:49152"), free.Addr())
		require.Equal(t, core.Address("a:49153"), other.Addr())
		wrong := [][2]string{{"tcp", "b:7000"}, {"tcp", "7000"}, {"tcp", "a:70000"}, {"unix", "a:1"}}
		for _, bad := range wrong {
			_, err := env.Listen(bad[0], bad[1])
			require.Error(t, err)
			require.NotErrorIs(t, err, core.ErrAddressInUse)
		}
	})
	mustRun(t, w)
}

func TestCrashedNodeFreesItsAddresses(t *testing.T) {
	w := worldWithNet(1, fixedLatency())
	boots := 0
	n := w.AddNode("a", func(env core.Env) {
		listen(t, env, "tcp", "a:7000")
		boots++
	})
	w.after(time.Second, 0, n.Restart) // 0 is the timer's rank among simultaneous events.
	mustRun(t, w)
	require.Equal(t, 2, boots)
}

func TestMessageAtTheLimitPassesAndOneOverIsRefused(t *testing.T) {
	config := fixedLatency()
	config.MessageLimit = 100
	w := worldWithNet(1, config)
	var received []receivedMessage
	w.AddNode("b", recordingNode(w, "tcp", &received))
	w.Workload(w.AddNode("a", idleNode), "send", func(env core.Env) {
		e := listen(t, env, "tcp", ":0")
		err := e.Send(env.Context(), "b:7000", core.Message{Body: make([]byte, 101)})
		require.ErrorIs(t, err, core.ErrTooLarge)
		require.ErrorIs(t, err, core.ErrDefinite)
		require.NoError(t, e.Send(env.Context(), "b:7000", core.Message{Body: make([]byte, 100)}))
		err = e.Send(env.Context(), "b:7000", core.Message{Class: core.ClassCount})
		require.ErrorIs(t, err, core.ErrDefinite)
		require.NoError(t, env.Sleep(env.Context(), time.Second))
	})
	mustRun(t, w)
	require.Len(t, received, 1)
	require.Len(t, received[0].text, 100)
}

func TestNodesShareNoMemory(t *testing.T) {
	config := fixedLatency()
	config.Link.Duplicate = perMille
	w := worldWithNet(1, config)
	var bodies [][]byte
	w.AddNode("b", func(env core.Env) {
		e := listen(t, env, "udp", ":7000")
		for {
			_, m, err := e.Recv(env.Context())
			if err != nil {
				return
			}
			bodies = append(bodies, m.Body)
		}
	})
	w.Workload(w.AddNode("a", idleNode), "send", func(env core.Env) {
		e := listen(t, env, "udp", ":0")
		for _, size := range []int{8, 8, 100_000} {
			body := make([]byte, size)
			require.NoError(t, e.Send(env.Context(), "b:7000", core.Message{Body: body}))
			body[0] = 1
			require.NoError(t, env.Sleep(env.Context(), time.Second))
		}
	})
	mustRun(t, w)
	require.Equal(t, 6, len(bodies), "%+v", w.NetworkStats())
	for i, body := range bodies {
		require.Zero(t, body[0])
		body[0], _ = byte(i+1), append(body, 9) // an append must not reach the neighbour's bytes
	}
	for i, body := range bodies {
		require.Equal(t, byte(i+1), body[0])
	}
}

func TestRefusedDialIsDefiniteAndTheNextSendDialsAnew(t *testing.T) {
	w := worldWithNet(1, fixedLatency())
	var received []receivedMessage
	b := w.AddNode("b", recordingNode(w, "tcp", &received))
	b.Crash()
	w.Workload(w.AddNode("a", idleNode), "send", func(env core.Env) {
		e := listen(t, env, "tcp", ":0")
		for _, to := range []core.Address{"b:7000", "nobody:1"} {
			before := w.Now()
			err := e.Send(env.Context(), to, normalMessage("x"))
			require.ErrorIs(t, err, core.ErrUnreachable)
			require.ErrorIs(t, err, core.ErrDefinite)
			require.Equal(t, 2*time.Millisecond, w.Now()-before)
		}
		b.Restart()
		require.NoError(t, env.Sleep(env.Context(), time.Second))
		require.NoError(t, e.Send(env.Context(), "b:7000", normalMessage("y")))
		require.NoError(t, env.Sleep(env.Context(), time.Second))
	})
	mustRun(t, w)
	require.Equal(t, []string{"y"}, texts(received))
}

func TestDialIntoAPartitionTimesOutOrIsCancelled(t *testing.T) {
	w := worldWithNet(1, fixedLatency())
	var received []receivedMessage
	w.AddNode("b", recordingNode(w, "tcp", &received))
	a := w.AddNode("a", idleNode)
	w.PartitionOneWay([]string{"b"}, []string{"a"})
	w.Workload(a, "send", func(env core.Env) {
		e := listen(t, env, "tcp", ":0")
		err := e.Send(env.Context(), "b:7000", normalMessage("x"))
		require.ErrorIs(t, err, core.ErrUnreachable)
		require.GreaterOrEqual(t, w.Now(), defaultDialTimeout)
		require.Less(t, w.Now(), defaultDialTimeout+time.Second)
		ctx, cancel := env.WithTimeout(env.Context(), time.Second)
		defer cancel()
		err = e.Send(ctx, "b:7000", normalMessage("x"))
		require.ErrorIs(t, err, context.DeadlineExceeded)
		require.ErrorIs(t, err, core.ErrDefinite)
	})
	w.Workload(a, "heal", func(env core.Env) {
		require.NoError(t, env.Sleep(env.Context(), 5*time.Second))
		e := listen(t, env, "tcp", ":0")
		w.after(1500*time.Millisecond, 0, w.Heal) // a dial is retried until it is answered
		require.NoError(t, e.Send(env.Context(), "b:7000", normalMessage("healed")))
		require.NoError(t, env.Sleep(env.Context(), time.Second))
	})
	mustRun(t, w)
	require.Equal(t, []string{"healed"}, texts(received))
}

func TestRefusalDoesNotPassAPartition(t *testing.T) {
	w := worldWithNet(1, fixedLatency())
	w.AddNode("b", idleNode)
	w.Partition([]string{"a"}, []string{"b"})
	w.Workload(w.AddNode("a", idleNode), "send", func(env core.Env) {
		err := listen(t, env, "tcp", ":0").Send(env.Context(), "b:7000", normalMessage("x"))
		require.ErrorIs(t, err, core.ErrUnreachable)
		require.GreaterOrEqual(t, w.Now(), defaultDialTimeout)
	})
	mustRun(t, w)
}

func TestCloseEndsRecvAndDialWithErrClosed(t *testing.T) {
	w := worldWithNet(1, fixedLatency())
	a := w.AddNode("a", idleNode)
	w.AddNode("b", idleNode).Pause()
	w.Workload(a, "close", func(env core.Env) {
		e := listen(t, env, "tcp", ":0")
		env.Go("recv", func() {
			_, _, err := e.Recv(env.Context())
			require.ErrorIs(t, err, core.ErrClosed)
		})
		env.Go("send", func() {
			err := e.Send(env.Context(), "b:7000", normalMessage("x"))
			require.True(t, errors.Is(err, core.ErrClosed) || errors.Is(err, core.ErrUnreachable))
		})
		require.NoError(t, env.Sleep(env.Context(), time.Millisecond))
		require.NoError(t, e.Close())
		require.NoError(t, env.Sleep(env.Context(), time.Second))
		_, _, err := e.Recv(env.Context())
		require.ErrorIs(t, err, core.ErrClosed)
		err = e.Send(env.Context(), "b:7000", normalMessage("x"))
		require.ErrorIs(t, err, core.ErrClosed)
		require.ErrorIs(t, err, core.ErrDefinite)
	})
	mustRun(t, w)
}

func TestRecvEndsWithItsContextAndPrefersAMessage(t *testing.T) {
	w := worldWithNet(1, fixedLatency())
	a := w.AddNode("a", idleNode)
	w.Workload(a, "recv", func(env core.Env) {
		e := listen(t, env, "tcp", "a:7000")
		ctx, cancel := env.WithTimeout(env.Context(), time.Second)
		defer cancel()
		_, _, err := e.Recv(ctx)
		require.ErrorIs(t, err, context.DeadlineExceeded)
		require.Equal(t, time.Second, w.Now())

		require.NoError(t, e.Send(env.Context(), "a:7000", normalMessage("to myself")))
		require.NoError(t, env.Sleep(env.Context(), time.Second))
		from, m, err := e.Recv(ctx)
		require.NoError(t, err)
		require.Equal(t, core.Address("a"), from)
		require.Equal(t, "to myself", string(m.Body))
	})
	mustRun(t, w)
}

func TestPortsRunOutWithAnErrorAndAreGivenAgain(t *testing.T) {
	w := worldWithNet(1, fixedLatency())
	w.Workload(w.AddNode("a", idleNode), "listen", func(env core.Env) {
		var all []core.Endpoint
		for {
			e, err := env.Listen("tcp", "a:0")
			if err != nil {
				require.ErrorIs(t, err, core.ErrAddressInUse)
				break
			}
			all = append(all, e)
		}
		require.Len(t, all, lastFreePort-firstFreePort+1)
		listen(t, env, "udp", "a:0") // ports of another network
		for _, i := range []int{5000, 3, 70} {
			require.NoError(t, all[i].Close())
		}
		for _, i := range []int{3, 70, 5000} {
			require.Equal(t, all[i].Addr(), listen(t, env, "tcp", "a:0").Addr(), "the lowest free one first")
		}
		_, err := env.Listen("tcp", "a:0")
		require.ErrorIs(t, err, core.ErrAddressInUse)
	})
	mustRun(t, w)
}
