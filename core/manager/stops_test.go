package manager

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/internal/stops"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/sim/check"
)

func TestAWorkerPassesOnOnlyOrdersThatAGateHasSigned(t *testing.T) {
	playExact(t, stage{}, func(r *check.Run, s *stage) {
		s.start("j", 1)
		peer := s.peer
		endpoint, err := s.env.Listen("tcp", "p:2")
		require.NoError(r, err)
		signed := func(role, job string) stops.Order {
			peer.SetIdentity("p", role)
			return stops.Order{Job: job, Permitted: true}.SignedBy(endpoint)
		}
		passesOn := func(o stops.Order) bool {
			peer.SetIdentity("p", "worker")
			reply, err := call[protocol.ManagerReply](s, protocol.MethodWorkerRegister, &protocol.WorkerHello{
				Worker: "w", Incarnation: 1, Cores: 2, Stops: &stops.List{Orders: []stops.Order{o}},
			})
			require.NoError(r, err)
			s.sleep(10 * time.Millisecond)
			return reply.Stops.Stops("j", nil)
		}
		altered := signed("gate", "another")
		altered.Job = "j"
		require.False(r, passesOn(stops.Order{Job: "j", Permitted: true}))
		require.False(r, passesOn(signed("worker", "j")))
		require.False(r, passesOn(altered))
		require.True(r, passesOn(signed("gate", "j")))
	})
}
