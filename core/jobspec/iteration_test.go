package jobspec_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/jobspec"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/load/rows"
)

func TestRowsThatDoNotRepeatMustSufficeForThePlan(t *testing.T) {
	data := func(count uint64, once bool, steps ...load.Step) *load.Iteration {
		return &load.Iteration{Rows: rows.Table{Columns: []string{"a"}, Count: count, Once: once}, Steps: steps}
	}
	ten := load.Plan{Rate: load.PerSecond(10), Duration: time.Second}
	continued := ten
	continued.First = 5
	closed := load.WithUsers(load.Stage{From: 2, To: 2, For: time.Minute})
	closed.Iterations = 5
	for name, c := range map[string]struct {
		plan      load.Plan
		iteration *load.Iteration
		want      string
	}{
		"no iteration":        {ten, nil, ""},
		"no data file":        {ten, &load.Iteration{}, ""},
		"rows repeat":         {ten, data(1, false), ""},
		"just enough":         {ten, data(10, true), ""},
		"one too few":         {ten, data(9, true), "only 9 of 10 iterations would have a row"},
		"after another job":   {continued, data(10, true), "only 10 of 15 iterations would have a row"},
		"a row per iteration": {closed, data(2, true), "only 2 of 10 iterations would have a row"},
		"a row per user":      {closed, data(2, true, load.Step{Once: true}), ""},
	} {
		if err := jobspec.CheckRows(c.plan, c.iteration); c.want == "" {
			require.NoError(t, err, name)
		} else {
			require.EqualError(t, err, c.want, name)
		}
	}
}

// Later workflows can use the counts sent, ok and failed of any workflow, without declaring them under "provide".
func TestEveryWorkflowProvidesItsThreeCounts(t *testing.T) {
	for name, want := range map[string]bool{"sent": true, "ok": true, "failed": true, "token": false, "": false} {
		require.Equal(t, want, jobspec.CountedValue(name), name)
	}
}
