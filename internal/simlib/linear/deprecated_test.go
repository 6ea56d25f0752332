package linear_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/simlib/linear"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/check/model"
)

func TestFormerNamesStillDescribeAContradiction(t *testing.T) {
	j := judged(model.Register(0), func(h *check.History) { h.Call(3, model.Read{}).Return(1) })
	require.Equal(t, "read", linear.Asked(j.Operations[0]))
	c := linear.Contradiction{Right: []string{"0"}}
	require.Equal(t, "read by client 3 returned 1; 0 would have been correct", c.Told(j))
}
