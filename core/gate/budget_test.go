package gate

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/gate/internal/accounting"
	"github.com/windtunnel/windtunnel/core/gate/internal/job"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/simtest"
)

// leading returns the term of a new gate, which holds its state as a leader. None of the gate's tasks run.
func leading(r *check.Run, env core.Env, config Config) *term {
	g, err := New(env, config)
	require.NoError(r, err)
	return g.term.Load()
}

// withJobs runs a script with a gate that has little memory, and n jobs. None of their tasks run.
func withJobs(t *testing.T, n int, script func(r *check.Run, env core.Env, g *term, jobs []*driver)) {
	simtest.CheckWith(t, oneSeed, func(r *check.Run) {
		w := r.World(sim.Config{StepLimit: time.Minute})
		w.Workload(w.AddNode("g", func(core.Env) {}), "script", func(env core.Env) {
			config := DefaultConfig()
			config.Listen, config.Memory = "g:1", 64<<20
			g := leading(r, env, config)
			var jobs []*driver
			for i := range n {
				spec, err := g.config.completeSpec(goodJob())
				require.NoError(r, err)
				j, _, err := g.accept(&protocol.Submit{Key: fmt.Sprint(i), Spec: spec}, spec, "")
				require.NoError(r, err)
				jobs = append(jobs, j)
			}
			script(r, env, g, jobs)
			g.cancel()
		})
		require.Nil(r, w.Run())
	})
}

// A job's push log always keeps its newest push, whatever its size, so the logs may be over their budget for minutes.
// The signal g.upkeep wakes the task that trims them.
func TestLogsThatCannotBeTrimmedDoNotKeepTheirTaskBusy(t *testing.T) {
	withJobs(t, 6, func(r *check.Run, env core.Env, g *term, jobs []*driver) {
		for _, j := range jobs {
			pushText(j, 3<<20)
		}
		require.NoError(r, g.upkeep.Wait(env.Context(), 0), "a push over the budget wakes the upkeep task")
		g.trimLogs()
		require.Greater(r, g.budgets.logs.fill(), 1.0)
		require.ErrorIs(r, g.upkeep.Wait(env.Context(), 0), core.ErrElapsed, "trimming must not wake the task")
	})
}

// Other tasks may still use a job that they found before it was forgotten. That must not count against the gate's
// memory budgets.
func TestAForgottenJobTakesNothingOfTheBudgets(t *testing.T) {
	withJobs(t, 1, func(r *check.Run, _ core.Env, g *term, jobs []*driver) {
		j, some := jobs[0], job.Entries{Reports: []accounting.Report{{Entries: make([]stats.Entry, 64)}}}
		fillLog(j, 1<<20)
		j.sendEntries(some, nil)
		j.fulfill(promise{Promise: job.Promise{Ended: true}}) // applies the effects of the job's end
		g.forget(j)
		j.sendEntries(some, nil)
		j.changeLog(j.job.Accounting().Pushes.Halve)
		require.Zero(r, g.budgets.logs.used.Load())
		require.Zero(r, g.budgets.entries.used.Load())
	})
}
