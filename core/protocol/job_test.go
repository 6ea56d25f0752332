package protocol_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
)

func TestAWorkflowsRequestsFollowFromItsPlanAndSteps(t *testing.T) {
	open := load.Plan{Rate: load.PerSecond(10), Duration: time.Second}
	endless := load.WithUsers(load.Stage{From: 2, To: 2, For: time.Minute})
	closed := endless
	closed.Iterations = 5
	steps := &load.Iteration{Steps: []load.Step{{Once: true}, {}, {}}}
	for name, c := range map[string]struct {
		engine     string
		plan       load.Plan
		iteration  *load.Iteration
		iterations bool   // whether one arrival may send several requests
		requests   uint64 // 0: not known
	}{
		"one request":       {"http", open, nil, false, 10},
		"only a data file":  {"http", open, &load.Iteration{}, false, 10},
		"steps":             {"http", open, steps, true, 30},
		"a login per user":  {"http", closed, steps, true, 2 + 10 + 10},
		"users without end": {"http", endless, nil, false, 0},
		"a function":        {load.FunctionPrefix + "f", open, nil, true, 0},
	} {
		w := protocol.WorkflowSpec{Engine: c.engine, Plan: c.plan, Target: load.Target{Iteration: c.iteration}}
		require.Equal(t, c.iterations, w.HasIterations(), name)
		n, known := w.Requests()
		require.Equal(t, c.requests, n, name)
		require.Equal(t, c.requests > 0, known, name)
	}
}
