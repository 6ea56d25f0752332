package raftstore

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/check/model"
	"github.com/windtunnel/windtunnel/sim/simtest"
)

// All intervals are short, so that a run has elections, snapshots and lagging followers in a few ms of real time.
const (
	tick          = 20 * time.Millisecond
	snapshotEvery = 4
	faultsUntil   = 3 * time.Second
)

var faultKinds = []sim.FaultKind{
	sim.FaultCrash, sim.FaultPowerCut, sim.FaultFailingDisk, sim.FaultPartition, sim.FaultSlowLink, sim.FaultPause,
}

func TestStore(t *testing.T) {
	// Raft draws its election timeouts from crypto/rand.
	simtest.CheckWith(t, simtest.Options{SeedCryptoRand: true, Faults: faultKinds}, func(r *check.Run) {
		world, history := r.World(sim.Config{Limit: time.Minute}), r.NewHistory()
		r.Hold(invariants()...) // These must hold throughout the run.
		names, servers := []string{"s1", "s2", "s3"}, []core.Address{"s1:7000", "s2:7000", "s3:7000"}
		// Safety must not depend on CheckQuorum. Without it, a deposed leader stays long enough to do harm.
		checkQuorum := check.Draw(r, "CheckQuorum", false, false, false, true)
		for i, name := range names {
			config := Config{
				Servers: servers, ID: uint64(i + 1), Tick: tick, SnapshotEvery: snapshotEvery, CheckQuorum: checkQuorum,
			}
			world.AddNode(name, func(env core.Env) { serve(r, env, config) })
		}
		// Each server has its own reader, even if it is cut off. Writers use any server that responds.
		for i := range servers {
			addClient(r, world, fmt.Sprint("reader", i+1), servers[i:i+1], func(ctx context.Context, c *Client) {
				_ = get(ctx, c, i, history) // The history has the operations that have failed, too.
			})
		}
		for i := range 2 {
			written, order := 0, slices.Concat(servers[i:], servers[:i])
			addClient(r, world, fmt.Sprint("writer", i+1), order, func(ctx context.Context, c *Client) {
				written++ // Each value is written once, so that a read identifies its write.
				_ = put(ctx, c, len(servers)+i, history, fmt.Sprint(i, "-", written))
			})
		}
		require.NoError(r, world.Inject(sim.Faults{
			Kinds: faultKinds, Until: faultsUntil,
			Intensity: check.Draw(r, "intensity", 16, 4), // many short episodes, or a few that outlast an election
			Nodes: map[sim.FaultKind][]string{
				sim.FaultCrash: names, sim.FaultPowerCut: names, sim.FaultFailingDisk: names, sim.FaultPause: names,
			},
		}))
		world.AfterWorkload(func() {
			world.EndFaults()
			world.Workload(world.AddNode("auditor", nil), "read", func(env core.Env) {
				ctx, cancel := env.WithTimeout(env.Context(), 30*time.Second)
				defer cancel()
				for _, server := range servers {
					if err := get(ctx, connect(r, env, []core.Address{server}), 5, history); err != nil {
						r.Unreachable("every server recovers", "%s: %v", server, err)
					}
				}
			})
		})
		world.Run()
		r.Linearizable("the history is linearizable", model.KeyValue[string](), history, time.Minute)
	})
}

// serve is the main function of a simulated server.
func serve(r *check.Run, env core.Env, config Config) {
	endpoint, err := env.Listen("tcp", ":7000")
	require.NoError(r, err)
	// A simulated disk is never replaced, so an empty disk belongs to a new server.
	if err = Create(sim.DiskOf(env), config); err == nil || errors.Is(err, fs.ErrExist) {
		err = Run(env, endpoint, sim.DiskOf(env), config)
	}
	if !errors.Is(err, sim.ErrDisk) {
		r.Unreachable("a server exits only if its disk fails", "%v", err)
	}
	sim.Exit(env, tick)
}

func connect(r *check.Run, env core.Env, servers []core.Address) *Client {
	node, err := rpc.Start(env, ":0", rpc.Config{}, nil)
	require.NoError(r, err)
	return NewClient(env, node, servers, 5*tick)
}

// addClient adds a node that repeats an operation, with random pauses, while the faults last.
func addClient(r *check.Run, world *sim.World, name string, servers []core.Address, do func(context.Context, *Client)) {
	world.Workload(world.AddNode(name, nil), "work", func(env core.Env) {
		ctx, cancel := env.WithTimeout(env.Context(), faultsUntil)
		defer cancel()
		client := connect(r, env, servers)
		for env.Sleep(ctx, time.Duration(env.Rand().Int64N(int64(8*tick)))) == nil {
			do(ctx, client)
		}
	})
}

func put(ctx context.Context, client *Client, id int, history *check.History, value string) error {
	return history.Record(id, model.Put[string]{Key: "k", Value: value}, func() (any, error) {
		return nil, client.Put(ctx, "k", value)
	})
}

func get(ctx context.Context, client *Client, id int, history *check.History) error {
	return history.Record(id, model.Get{Key: "k"}, func() (any, error) {
		value, found, err := client.Get(ctx, "k")
		if !found {
			return model.None[string](), err
		}
		return model.Some(value), err
	})
}
