package cluster

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestAWrongLimitOrActionIsRefused(t *testing.T) {
	do := func(context.Context, string) error { return nil }
	require.NoError(t, faultPlan{limit: FaultLimit{Nodes: 1}, actions: []Action{{"a", do}, {"b", do}}}.validate())
	for want, p := range map[string]faultPlan{
		"Limit.Nodes is -1":     {limit: FaultLimit{Nodes: -1}},
		"Limit.Nodes is 0":      {limit: FaultLimit{Recovery: time.Second}},
		"Limit.Recovery is -1s": {limit: FaultLimit{Nodes: 1, Recovery: -time.Second}},
		"needs Do":              {actions: []Action{{Name: "a"}}},
		"without a slash":       {actions: []Action{{"a/b", do}}},
		`have the name "a"`:     {actions: []Action{{"a", do}, {"a", do}}},
	} {
		require.ErrorContains(t, p.validate(), want)
	}
}
