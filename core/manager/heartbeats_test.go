package manager

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/sim/check"
)

// Workers may all register, send heartbeats and report at once. The manager's command queue must still have room for a
// gate's call that dispatches a workflow.
func TestWorkersLeaveRoomForDispatches(t *testing.T) {
	small := stage{configure: func(c *Config) { c.Commands = minCommands }}
	for _, c := range []struct {
		name string
		send func(*stage) error
	}{
		{"heartbeat", func(s *stage) error {
			_, err := call[protocol.ManagerReply](s, protocol.MethodWorkerHeartbeat,
				&protocol.WorkerHeartbeat{Worker: "w", Incarnation: 1})
			return err
		}},
		{"registration", func(s *stage) error {
			_, err := call[protocol.ManagerReply](s, protocol.MethodWorkerRegister,
				new(workerHello("x", 1, 1)))
			if errors.Is(err, rpc.Busy) {
				return nil // it registers again
			}
			return err
		}},
		{"report", func(s *stage) error {
			return rpc.Notify(s.env.Context(), s.node, "m:1", core.High, protocol.MethodReport, &protocol.Report{})
		}},
		{"mark", func(s *stage) error {
			return rpc.Notify(s.env.Context(), s.node, "m:1", core.High, protocol.MethodGateMarks, &protocol.Marks{})
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			runScript(t, small, func(r *check.Run, s *stage) {
				group := core.NewGroup(s.env, s.env.Context())
				for n := range 10 * minCommands {
					group.Go(fmt.Sprintf("%s %d", c.name, n), func(context.Context) error { return c.send(s) })
				}
				_, err := s.dispatch("j", 1, 5)
				require.NoError(r, err)
				require.NoError(r, group.Wait())
			})
		})
	}
}
