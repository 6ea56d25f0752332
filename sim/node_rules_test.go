package sim_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/choice"
)

// flusher is a background loop that writes each change one second after it was made, or has a deliberate mistake. It
// also wakes every minute, so with a mistake it still writes, only later. The tests show that core.Rules, with which a
// node declares its invariants and obligations to the simulator, detect the mistake.
type flusher struct {
	mistake string // "no notification", "no timer", "returns" (after one write), or empty
	owes    bool   // each change is declared as an obligation

	env     core.Env
	wake    core.Signal
	rules   core.Rules
	due     core.Instant // 0 while nothing is to be written
	flushes int
}

func (f *flusher) loop() {
	for f.mistake != "returns" || f.flushes == 0 {
		wait := time.Minute
		if left := f.due.Sub(f.env.Now()); f.due != 0 && left <= 0 {
			f.due, f.flushes = 0, f.flushes+1
		} else if f.due != 0 && f.mistake != "no timer" {
			wait = left
		}
		_ = f.wake.Wait(f.env.Context(), wait)
	}
}

func (f *flusher) change() {
	f.due = f.env.Now().Add(time.Second)
	if f.owes {
		f.rules.Owe(core.Obligation{
			Name: "a change is written", Subject: "k",
			Done: func() bool { return f.due == 0 }, Served: func() bool { return f.rules.WakesBy(f.due) },
		})
	}
	if f.mistake != "no notification" {
		f.wake.Notify()
	}
}

func (f *flusher) run(config sim.Config) *sim.World {
	w := sim.NewWorld(config)
	w.Workload(w.AddNode("n", nil), "writer", func(env core.Env) {
		f.env, f.wake = env, env.NewSignal()
		f.rules = core.NewRules(env.Context(), env, f.wake)
		if f.rules != nil {
			f.rules.AllowSpuriousWakeUps()
		}
		env.Go("flusher", f.loop)
		for range 60 {
			_ = env.Sleep(env.Context(), 70*time.Second)
			f.change()
		}
	})
	_ = w.Run()
	return w
}

func TestAnObligationNeedsATaskOrTimer(t *testing.T) {
	// blamed has the task that the failure names for each mistake.
	blamed := map[string]string{"no notification": "writer", "no timer": "flusher", "returns": "writer"}
	for mistake, task := range blamed {
		failure := (&flusher{mistake: mistake, owes: true}).run(sim.Config{Keep: 1}).Failure()
		require.NotNil(t, failure, mistake)
		require.Equal(t, "obligation: a change is written", failure.Key)
		require.Regexp(t, `serves it \(k\) after step \d+, in which n/`+task+` waits \(node_rules_test.go:\d+\); `+
			`it was incurred at \S+ at node_rules_test.go:\d+ in change, from`, failure.Message)
		found := map[bool]string{false: `its timer ends in \w+s`, true: "it does not run"}[mistake == "returns"]
		require.Regexp(t, "\nexpected the loop to wake within 1s, but "+found, failure.Message)
	}
}

func TestRulesLeaveACorrectRunUnchanged(t *testing.T) {
	for seed := range uint64(20) {
		with := (&flusher{owes: true}).run(sim.Config{Chooser: choice.NewSeeded(seed)})
		without := (&flusher{}).run(sim.Config{Chooser: choice.NewSeeded(seed), IgnoreRules: true})
		require.Nil(t, with.Failure())
		require.Equal(t, without.Hash(), with.Hash())
		woken := (&flusher{owes: true}).run(sim.Config{Chooser: choice.NewSeeded(seed), SpuriousWakeUps: true})
		require.Nil(t, woken.Failure())
	}
}

func TestASpuriousWakeUpRevealsALostWakeUp(t *testing.T) {
	require.Nil(t, (&flusher{mistake: "no notification"}).run(sim.Config{}).Failure())
	failure := (&flusher{mistake: "no notification"}).run(sim.Config{SpuriousWakeUps: true}).Failure()
	require.NotNil(t, failure)
	require.Equal(t, "lost wake-up", failure.Key)
	require.Contains(t, failure.Message, "n/flusher slept although it had work")
	require.Contains(t, failure.Message, "after a step of n/writer, it sets an earlier timer")
}

func TestRoundingASleepUpIsNotReportedAsALostWakeUp(t *testing.T) {
	for seed := range uint64(20) {
		// With the weights of sim.Quiet, no task is ever late.
		w := sim.NewWorld(sim.Config{Chooser: choice.NewSeeded(seed), SpuriousWakeUps: true, Stalls: sim.Quiet()})
		w.Workload(w.AddNode("n", nil), "neighbour", func(env core.Env) {
			wake, due := env.NewSignal(), env.Now()
			core.NewRules(env.Context(), env, wake).AllowSpuriousWakeUps()
			env.Go("loop", func() {
				for {
					if env.Now() >= due {
						due = due.Add(time.Second)
						env.Go("work", func() {})
					}
					_ = wake.Wait(env.Context(), due.Sub(env.Now())+time.Millisecond)
				}
			})
			for range 60 { // Each step is at the time at which the loop has work.
				_ = env.Sleep(env.Context(), time.Second)
			}
		})
		require.Nil(t, w.Run())
	}
}

// Each case maps the key of the expected failure, or "" for none, to the program of a node.
func TestWhenRulesAreChecked(t *testing.T) {
	for want, body := range map[string]func(env core.Env){
		"invariant: balanced": func(env core.Env) {
			rules, balanced := core.NewRules(env.Context(), env, nil), false
			rules.AfterStep(func() { rules.Assert(balanced, "balanced") })
			env.Yield("between two changes")
			balanced = true
		},
		"invariant: at rest": func(env core.Env) {
			wake, name := env.NewSignal(), "in the middle"
			rules := core.NewRules(env.Context(), env, wake)
			rules.BeforeSleep(func() { rules.Assert(false, name) })
			env.Yield("between two changes")
			name = "at rest"
			_ = wake.Wait(env.Context(), time.Second)
		},
		"obligation: answered": func(env core.Env) {
			rules := core.NewRules(env.Context(), env, nil)
			rules.Owe(core.Obligation{
				Name: "answered", Done: func() bool { return false }, Served: func() bool { return rules.Runs("call") },
			})
			env.Go("call", func() { _ = env.Sleep(env.Context(), time.Second) })
		},
		sim.KeyConfig: func(env core.Env) { core.NewRules(env.Context(), env, nil).BeforeSleep(func() {}) },
		"": func(env core.Env) {
			ctx, cancel := env.WithCancel(env.Context())
			defer cancel()
			core.NewRules(ctx, env, nil).Owe(core.Obligation{Name: "needless", Done: func() bool { return false }})
		},
	} {
		w, key := sim.NewWorld(sim.Config{}), ""
		w.AddNode("n", body)
		if failure := w.Run(); failure != nil {
			key = failure.Key
		}
		require.Equal(t, want, key)
	}
}

func TestAnObligationNeedsItsLoopToStart(t *testing.T) {
	for name, c := range map[string]struct {
		starts, ends time.Duration // when the loop starts, and when the run ends
		fails        bool
	}{
		"a slow start":                        {time.Minute, time.Hour, false},
		"the run ends before the loop starts": {time.Minute, time.Second, false},
		"the loop never starts":               {core.Forever, time.Hour, true},
		"no task is left":                     {0, time.Second, true},
	} {
		w := sim.NewWorld(sim.Config{})
		w.Workload(w.AddNode("n", nil), "user", func(env core.Env) {
			f := &flusher{owes: true, env: env, wake: env.NewSignal()}
			f.rules = core.NewRules(env.Context(), env, f.wake)
			env.Go("loop", func() {
				if c.starts > 0 && env.Sleep(env.Context(), c.starts) == nil {
					f.loop()
				}
			})
			f.change()
			_ = env.Sleep(env.Context(), c.ends)
		})
		failure := w.Run()
		require.Equal(t, c.fails, failure != nil, name)
		if c.fails {
			require.Contains(t, failure.Message, "no task has ever waited", name)
		}
	}
}
