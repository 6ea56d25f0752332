package systems

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/examples/raftstore"
)

// raftStore returns three servers of examples/raftstore, with the intervals of its test. Each client writes its key,
// and then reads it.
func raftStore() System {
	const tick = 20 * time.Millisecond
	addresses := []core.Address{addressOf("server", 0), addressOf("server", 1), addressOf("server", 2)}
	s := System{Name: "raftstore", clients: 5, pause: 4 * tick}
	for i := range addresses {
		config := raftstore.Config{Servers: addresses, ID: uint64(i + 1), Tick: tick, SnapshotEvery: 4}
		s.servers = append(s.servers, server{fmt.Sprint("server", i), func(env core.Env, disk core.Disk) error {
			endpoint, err := env.Listen("tcp", port)
			if err != nil {
				return err
			}
			if err := raftstore.Create(disk, config); err != nil {
				return err
			}
			return raftstore.Run(env, endpoint, disk, config)
		}})
	}
	s.connect = func(env core.Env, node *rpc.Node, client int) func(context.Context, int) error {
		c, key := raftstore.NewClient(env, node, addresses, 5*tick), strconv.Itoa(client)
		return func(ctx context.Context, i int) error {
			if i%2 == 0 {
				return c.Put(ctx, key, strconv.Itoa(i))
			}
			value, _, err := c.Get(ctx, key)
			if err == nil && value != strconv.Itoa(i-1) {
				err = fmt.Errorf("the value is %q, want %d", value, i-1)
			}
			return err
		}
	}
	return s
}
