package scenarios

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cockroachdb/datadriven"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/backpressure"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim"
)

// node returns the node that a command names. This file has the commands with which a test script disturbs nodes and
// the network.
func (s *script) node(d *datadriven.TestData) (*sim.Node, error) {
	name := argumentText(d)
	node := s.stage.World.Node(name)
	if node == nil || name == topo.Client(0) {
		return nil, fmt.Errorf("%s is no node that a script may disturb", name)
	}
	return node, nil
}

// withNode calls f with the node that a command names.
func (s *script) withNode(d *datadriven.TestData, f func(*sim.Node)) (string, error) {
	node, err := s.node(d)
	if err == nil {
		f(node)
	}
	return "", err
}

func (s *script) crash(d *datadriven.TestData) (string, error) {
	return s.withNode(d, (*sim.Node).Crash)
}

func (s *script) restart(d *datadriven.TestData) (string, error) {
	return s.withNode(d, (*sim.Node).Restart)
}

func (s *script) stop(d *datadriven.TestData) (string, error) { return s.withNode(d, (*sim.Node).Stop) }

func (s *script) pause(d *datadriven.TestData) (string, error) {
	return s.withNode(d, (*sim.Node).Pause)
}

func (s *script) resume(d *datadriven.TestData) (string, error) {
	return s.withNode(d, (*sim.Node).Resume)
}

// duplicate boots another process under a worker's name: "duplicate w-a1".
func (s *script) duplicate(d *datadriven.TestData) (string, error) {
	return s.withNode(d, func(node *sim.Node) {
		dc, other := int(node.Name()[len("w-")]-'a'), node.Name()+"-duplicate"
		s.stage.Host.Boot(other, func(env core.Env) { s.stage.cluster.RunWorker(env, dc, other, node.Name()) })
		s.stage.World.SetPeerName(s.stage.World.Node(other), node.Name())
	})
}

// partition separates two lists of nodes: "partition a,b c".
func (s *script) partition(d *datadriven.TestData) (string, error) {
	var sides [][]string
	for _, arg := range d.CmdArgs {
		side := strings.Split(arg.String(), ",")
		for _, name := range side {
			if s.stage.World.Node(name) == nil {
				return "", fmt.Errorf("there is no node %s", name)
			}
		}
		sides = append(sides, side)
	}
	if len(sides) != 2 {
		return "", fmt.Errorf("a partition has two sides")
	}
	s.stage.World.Partition(sides[0], sides[1])
	s.partitioned = true
	return "", nil
}

func (s *script) heal(*datadriven.TestData) (string, error) {
	s.stage.World.Heal()
	s.partitioned = false
	return "", nil
}

// setPressure fills a manager's load gauge so far that the manager reaches a backpressure level: "pressure m-a REJECT".
func (s *script) setPressure(d *datadriven.TestData) (string, error) {
	fills := map[string]float64{
		backpressure.None.String(): 0, backpressure.Throttle.String(): 0.75,
		backpressure.Batch.String(): 0.9, backpressure.Reject.String(): 1,
	}
	name, level, _ := strings.Cut(argumentText(d), " ")
	fill, known := fills[level]
	isManager := slices.ContainsFunc(s.stage.World.Nodes(), func(n *sim.Node) bool {
		return n.Name() == name && strings.HasPrefix(name, "m-")
	})
	if !known || !isManager {
		return "", fmt.Errorf("pressure is on a manager, and to a level")
	}
	s.fills[name] = fill
	return "", nil
}
