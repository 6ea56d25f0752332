// Package systems has whole distributed systems on core.Env, and runs each in a simulated World and in a bubble of
// testing/synctest. Both get the same code, the same operations at the same virtual times, and no faults.
package systems

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/rpc"
)

// Length is the virtual time of a run.
const Length = 4 * time.Second

// System is a cluster with its load. It keeps no state between runs.
type System struct {
	Name    string
	servers []server
	clients int
	pause   time.Duration // between the planned starts of two operations of a client
	// connect returns the function that does a client's operation with the number i, and checks its result.
	connect func(env core.Env, node *rpc.Node, client int) func(ctx context.Context, i int) error
}

// server is a node that serves until the context of its Env ends.
type server struct {
	name  string
	serve func(env core.Env, disk core.Disk) error
}

// All returns the systems.
func All() []System { return []System{bank(), raftStore(), queue()} }

const port = ":7000"

func addressOf(role string, index int) core.Address {
	return core.Address(fmt.Sprint(role, index, port))
}

// runClient does the operations of one client, and returns at the end of the run. The load begins after a second, and
// ends half a second early, so that a client that has fallen behind catches up.
func (s System) runClient(env core.Env, client int) error {
	const begin, end = time.Second, Length - time.Second/2
	ctx := env.Context()
	node, err := rpc.Start(env, ":0", rpc.Config{}, nil)
	if err != nil {
		return err
	}
	do := s.connect(env, node, client)
	due := core.Instant(begin + s.pause*time.Duration(client)/time.Duration(s.clients))
	for i := range int((end - begin) / s.pause) {
		if err := errors.Join(env.Sleep(ctx, due.Sub(env.Now())), do(ctx, i)); err != nil {
			return fmt.Errorf("%s: client %d: operation %d: %w", s.Name, client, i, err)
		}
		due = due.Add(s.pause)
	}
	return env.Sleep(ctx, core.Instant(Length).Sub(env.Now()))
}

// serveCalls serves the methods that register adds, until the context of env ends.
func serveCalls(env core.Env, register func(*rpc.Node)) error {
	node, err := rpc.Start(env, port, rpc.Config{}, register)
	if err != nil {
		return err
	}
	return node.Wait()
}
