package scenarios_test

import (
	"context"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/scenarios"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/transport"
)

// TestScenariosOverTCP runs scenarios on real nodes, with this machine's clock, scheduler and loopback interface. The
// scenarios and invariants are the same as in the simulator, but durations are not checked. Short random delays make
// each run different. With -race the test runs every scenario that needs no simulated fault, and otherwise only one
// scenario.
func TestScenariosOverTCP(t *testing.T) {
	selected := slices.DeleteFunc(scenarios.All(), func(s *scenarios.Scenario) bool {
		return !s.OverTCP() || !need.RaceDetector && s.ID != "two-takers"
	})
	require.NotEmpty(t, selected, "no scenario runs over TCP")
	before := goleak.IgnoreCurrent()
	t.Run("group", func(t *testing.T) {
		for _, s := range selected {
			t.Run(s.ID, func(t *testing.T) {
				t.Parallel()
				playOverTCP(t, s)
			})
		}
	})
	goleak.VerifyNone(t, before)
}

func playOverTCP(t *testing.T, s *scenarios.Scenario) {
	seed := uint64(time.Now().UnixNano())
	outcome := check.Execute(check.Settings{Name: s.ID, Chooser: choice.NewSeeded(seed)}, func(r *check.Run) {
		m := &machine{
			run: r, perturb: seed | 1, nodes: map[string]*transport.Node{}, ports: map[string]string{},
		}
		defer m.stop(t)
		s.PlayOn(r, m)
		m.wait(t)
	})
	if f := outcome.Failure; f != nil {
		t.Errorf("%s with %v: %s", f.Key, outcome.Config, f.Message)
	}
}

// machine implements scenarios.Host on the real machine: each node has its own transport, on ports of the loopback
// interface.
type machine struct {
	run      *check.Run
	perturb  uint64 // the seed of the random delays
	workload sync.WaitGroup

	mu    sync.Mutex
	nodes map[string]*transport.Node
	order []*transport.Node // in the order of booting
	ports map[string]string
}

// Boot implements scenarios.Host.
func (m *machine) Boot(name string, boot func(core.Env)) {
	node, err := transport.New(transport.Config{
		Name: name, Perturb: m.perturb,
		Observe: func(o transport.Observation) {
			m.run.Observe(check.Observation{Node: o.Node, Event: o.Event})
		},
	})
	require.NoError(m.run, err)
	m.mu.Lock()
	m.nodes[name] = node
	m.order = append(m.order, node)
	m.mu.Unlock()
	node.Start(boot)
}

// Workload implements scenarios.Host.
func (m *machine) Workload(node, name string, f func(core.Env)) {
	m.mu.Lock()
	env := m.nodes[node].Env()
	m.mu.Unlock()
	m.workload.Add(1)
	env.Go(name, func() {
		defer m.workload.Done()
		f(env)
	})
}

// Address implements scenarios.Host. The first call for a node chooses a free port.
func (m *machine) Address(name string) string {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.ports[name] == "" {
		m.ports[name] = need.FreeAddress()
	}
	return m.ports[name]
}

// wait returns when the workload has ended, or when the test ends first.
func (m *machine) wait(t *testing.T) {
	ended := make(chan struct{})
	go func() {
		m.workload.Wait()
		close(ended)
	}()
	select {
	case <-ended:
	case <-t.Context().Done():
		m.run.Errorf("the test ended before the workload")
	}
}

// stop stops clients first and the gate last, so that no node reports a lost peer.
func (m *machine) stop(t *testing.T) {
	m.mu.Lock()
	nodes := m.order
	m.mu.Unlock()
	for i := len(nodes) - 1; i >= 0; i-- {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		if err := nodes[i].Stop(ctx); err != nil {
			t.Errorf("stop: %v", err)
		}
		if err := nodes[i].Wait(ctx); err != nil {
			t.Errorf("wait: %v", err)
		}
		cancel()
	}
}
