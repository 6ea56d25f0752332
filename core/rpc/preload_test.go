package rpc_test

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/core/wire"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/choice"
)

type attachment struct{ data []byte }

func (a *attachment) Fields(c *wire.Coder) { c.Bytes(1, &a.data) }

// letter is a request with two large parts. Node.Preload sends such parts ahead of the request, in pieces, and the peer
// keeps them for a while.
type letter struct {
	first, second attachment
	text          string
}

func (l *letter) Fields(c *wire.Coder) {
	wire.Nested(c, 1, &l.first)
	c.String(2, &l.text)
	wire.Nested(c, 3, &l.second)
}

func newLetter(content byte, size int) *letter {
	return &letter{attachment{bytes.Repeat([]byte{content}, size)}, attachment{bytes.Repeat([]byte("xy"), 9000)}, "hi"}
}

// uplink is a client whose link to the server carries 1 Mbit/s.
type uplink struct {
	env      core.Env
	node     *rpc.Node
	carried  int      // the bytes of all packets so far
	largest  int      // the bytes of the largest packet
	received [][]byte // the bodies of the requests that the server has received
}

func overUplink(t *testing.T, server rpc.Config, test func(*uplink)) {
	config := sim.Config{Chooser: choice.NewSeeded(1), Stalls: sim.Quiet(), IgnoreDataRaces: true}
	w, u, ran := sim.NewWorld(config), &uplink{}, false
	require.NoError(t, w.SetLink("client", "server", sim.LinkConfig{Bandwidth: 125_000}))
	w.AddRule("count", func(p sim.Packet) sim.Verdict {
		u.carried, u.largest = u.carried+len(p.Body), max(u.largest, len(p.Body))
		return sim.Verdict{}
	})
	w.AddNode("server", func(env core.Env) {
		serve(env, server, func(n *rpc.Node) {
			n.HandleInline("post", func(_ core.Address, body []byte, r rpc.Responder) {
				u.received = append(u.received, slices.Clone(body))
				r.Answer(nil)
			})
		})
	})
	client := w.AddNode("client", func(env core.Env) { u.env, u.node = env, serve(env, rpc.Config{}, nil) })
	w.Workload(client, "test", func(env core.Env) {
		waitForBoot(env)
		test(u)
		ran = true
	})
	require.Nil(t, w.Run())
	require.True(t, ran)
}

// post sends a letter with a timeout of 2 s.
func (u *uplink) post(ctx context.Context, l *letter) error {
	ctx, cancel := rpc.WithTimeout(u.env, ctx, 2*time.Second)
	defer cancel()
	ctx, release, err := u.node.Preload(ctx, "server:1", core.Normal, &l.first, &l.second)
	defer release()
	if err != nil {
		return err
	}
	_, err = u.node.Call(ctx, "server:1", core.Normal, "post", wire.Marshal(l))
	return err
}

func TestAPreloadOutlastsItsTimeoutAndCrossesTheLinkOnce(t *testing.T) {
	overUplink(t, rpc.Config{Preloads: true}, func(u *uplink) {
		l, errEnough := newLetter('a', 2<<20), errors.New("enough")
		err := u.post(rpc.WithProgress(u.env.Context(), func(sent, size int) error {
			if sent > size/2 {
				return errEnough
			}
			return nil
		}), l)
		assert.ErrorIs(t, err, errEnough)
		assert.ErrorIs(t, err, core.ErrDefinite)
		assert.NoError(t, u.post(u.env.Context(), l))
		assert.NoError(t, u.post(u.env.Context(), l))
		assert.True(t, slices.EqualFunc(u.received, [][]byte{wire.Marshal(l), wire.Marshal(l)}, bytes.Equal))
		assert.Less(t, u.carried, 2<<20+40<<10)
		assert.Less(t, u.largest, 32<<10, "a larger piece would delay other messages")
	})
}

func TestAPeerWithoutPreloadsGetsTheWholeRequest(t *testing.T) {
	overUplink(t, rpc.Config{}, func(u *uplink) {
		l := newLetter('a', 50<<10)
		assert.NoError(t, u.post(u.env.Context(), l))
		assert.Equal(t, [][]byte{wire.Marshal(l)}, u.received)
	})
}

func TestAPartIsDroppedAfterItsLifetime(t *testing.T) {
	overUplink(t, rpc.Config{Preloads: true}, func(u *uplink) {
		l := newLetter('a', 50<<10)
		timed, cancel := rpc.WithTimeout(u.env, u.env.Context(), time.Hour)
		defer cancel()
		ctx, release, err := u.node.Preload(timed, "server:1", core.Normal, &l.first)
		defer release()
		assert.NoError(t, err)
		assert.NoError(t, u.env.Sleep(ctx, 6*time.Minute))
		_, err = u.node.Call(ctx, "server:1", core.Normal, "post", wire.Marshal(l))
		assert.ErrorIs(t, err, rpc.Busy)
		assert.Empty(t, u.received)
		assert.NoError(t, u.post(u.env.Context(), l))
		assert.Equal(t, [][]byte{wire.Marshal(l)}, u.received)
	})
}

func TestPartsBeyondTheBoundDisplaceTheOldest(t *testing.T) {
	overUplink(t, rpc.Config{Preloads: true}, func(u *uplink) {
		for content := range byte(11) {
			assert.NoError(t, u.post(u.env.Context(), newLetter(content, 3<<20)))
		}
		u.carried = 0
		assert.NoError(t, u.post(u.env.Context(), newLetter(1, 3<<20)))
		assert.Less(t, u.carried, 1<<10)
		assert.NoError(t, u.post(u.env.Context(), newLetter(0, 3<<20)))
		assert.Greater(t, u.carried, 3<<20)
	})
}

func TestConcurrentPreloadsOfOnePartShareItsTransfer(t *testing.T) {
	for name, firstStopsAt := range map[string]int{"both finish": 4 << 20, "the first gives up": 1 << 20} {
		t.Run(name, func(t *testing.T) {
			overUplink(t, rpc.Config{Preloads: true}, func(u *uplink) {
				l, began, first := newLetter('a', 2<<20), u.env.Now(), core.NewGroup(u.env, u.env.Context())
				first.Go("first", func(ctx context.Context) error {
					return u.post(rpc.WithProgress(ctx, func(sent, _ int) error {
						if sent > firstStopsAt {
							return context.Canceled
						}
						return nil
					}), l)
				})
				assert.NoError(t, u.env.Sleep(u.env.Context(), time.Second))
				assert.NoError(t, u.post(u.env.Context(), l))
				assert.Equal(t, firstStopsAt > 2<<20, first.Wait() == nil)
				assert.Less(t, u.carried, 2<<20+60<<10)
				assert.Less(t, u.env.Now().Sub(began), 20*time.Second, "the link needs 17 s")
			})
		})
	}
}
