package servers

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/hashicorp/serf/client"

	"github.com/windtunnel/windtunnel/sim/cluster"
)

func TestSerf(t *testing.T) {
	serf(t, func(name string) (args []string) {
		for _, other := range names {
			if other != name {
				args = append(args, "-retry-join="+other)
			}
		}
		return args
	})
}

func TestSerfWithoutRetries(t *testing.T) {
	serf(t, func(string) []string { return []string{"-snapshot=/snapshot"} })
}

// serf checks that Serf agents that have joined a cluster find each other again after faults. Serf stores only its list
// of members, which the agents gossip over UDP.
func serf(t *testing.T, argsOf func(name string) []string) {
	c := cluster.New(t)
	var nodes []*cluster.Node
	for _, name := range names {
		nodes = append(nodes, c.Start(name, "github.com/hashicorp/serf/cmd/serf",
			append([]string{"agent", "-node=" + name, "-rpc-addr=0.0.0.0:7373"}, argsOf(name)...)...))
	}
	// retry repeats a function until it succeeds. Its text completes "the servers ..." in the message of a failure.
	retry(t, "do not start", func(context.Context) error {
		return withAgent("a", func(agent *client.RPCClient) error {
			if _, err := agent.Join([]string{"b", "c"}, false); err != nil {
				return err
			}
			return allKnowAll()
		})
	})
	c.Disturb(cluster.PowerCuts, cluster.Partitions)
	time.Sleep(10 * time.Second)
	c.Calm() // ends all faults
	cutAllPower(nodes)
	retry(t, "do not find each other", func(context.Context) error { return allKnowAll() })
}

// allKnowAll returns an error unless every agent lists all agents as alive.
func allKnowAll() error {
	for _, name := range names {
		if err := withAgent(name, func(agent *client.RPCClient) error {
			alive, err := agent.MembersFiltered(nil, "alive", "")
			if err == nil && len(alive) != len(names) {
				err = fmt.Errorf("%s knows %d of %d members", name, len(alive), len(names))
			}
			return err
		}); err != nil {
			return err
		}
	}
	return nil
}

func withAgent(name string, use func(*client.RPCClient) error) error {
	agent, err := client.NewRPCClient(name + ":7373")
	if err != nil {
		return err
	}
	defer agent.Close()
	return use(agent)
}
