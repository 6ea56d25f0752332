package scenarios

import (
	"context"
	"fmt"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/ledger/memory"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/worker"
	"github.com/windtunnel/windtunnel/internal/loadtest/criteria"
	"github.com/windtunnel/windtunnel/internal/loadtest/follow"
	"github.com/windtunnel/windtunnel/internal/loadtest/outcome"
	"github.com/windtunnel/windtunnel/scenarios/internal/generate"
	"github.com/windtunnel/windtunnel/scenarios/internal/invariant"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim/check"
)

// userRun is one `windtunnel run`, from its job file to its exit code.
type userRun struct {
	*Stage
	file    *generate.JobFile
	isLarge bool // see enlarge
	isDown  bool // the target stalls for all workers

	blocksOutput time.Duration // how long the command blocks on each line of its output
	clocks       []wrongClock
	faults       []func(env core.Env) // these functions start when the load begins
	stop         func(env core.Env)   // the user's interrupt or cancel; may be nil

	job       string
	client    *client.Client
	interrupt context.CancelFunc
	expected  invariant.Expected
}

func generatedVerdicts() *Scenario {
	return &Scenario{
		ID:         "generated-verdicts",
		Line:       "a job file with thresholds meets outages and wrong clocks: the exit code is true of the target",
		Invariants: []string{invariant.TrueVerdict},
		Sometimes:  []string{"a run passed", "a run failed", "a run had no verdict", "a verdict needed no window"},
		Family:     generatedFamily, InWorld: true, Usual: true, Shape: userShape(), Body: playUser,
		Vary: func(s *Stage) {
			u := s.newUserRun(16 * time.Second)
			u.drawClocks()
			switch check.Draw(s.Run, "the outage", "a worker is cut off", "a worker is cut off", "the ledger fails",
				"the gate restarts", "a worker crashes") {
			case "a worker is cut off":
				u.faults = append(u.faults, u.cutOffWorker)
			case "the ledger fails":
				u.faults = append(u.faults, u.ledgerOutage(12*time.Second, 40*time.Second))
			case "the gate restarts":
				u.faults = append(u.faults, u.restartGate)
			default:
				u.faults = append(u.faults, u.crashWorker)
			}
		},
	}
}

func generatedWrongClocks() *Scenario {
	return &Scenario{
		ID:         "generated-wrong-clocks",
		Line:       "the wall clocks of all roles are wrong or jump, by up to 100 days: that costs no measurement",
		Invariants: []string{invariant.TrueVerdict},
		Sometimes:  []string{"a run passed", "a run failed", "a result named a clock"},
		Family:     generatedFamily, InWorld: true, Usual: true, Shape: userShape(), Body: playUser,
		Vary: func(s *Stage) {
			u := s.newUserRun(10 * time.Second)
			u.drawClocks()
			u.expected.WholeSeries = true
		},
	}
}

func generatedStops() *Scenario {
	return &Scenario{
		ID:         "generated-stops",
		Line:       "a job is interrupted, cancelled or aborted while its ledger hangs or is full: its load stops",
		Invariants: []string{invariant.LoadStops, invariant.TrueVerdict},
		Sometimes: []string{
			"load was stopped before the ledger had it", "a threshold aborted a run", "a run could not be guarded",
		},
		Family: generatedFamily, InWorld: true, Usual: true, Shape: userShape(), Body: playUser,
		Vary: func(s *Stage) {
			const second = time.Second
			u := s.newUserRun(80 * second)
			u.file.WarmUp, u.file.Window = min(u.file.WarmUp, 4*second), max(u.file.Window, second/4)
			u.drawClocks()
			if check.Draw(s.Run, "the ledger fails", true, true, true, false) {
				u.faults = append(u.faults, u.ledgerOutage(20*second, 50*second, 150*second))
			}
			after := check.Draw(s.Run, "the reason to stop comes after", 7*second, 3200*time.Millisecond, 25*second)
			switch how := check.Draw(s.Run, "the job is", "interrupted", "cancelled", "aborted", "aborted"); how {
			case "aborted":
				// A job with an aborting threshold is also cancelled after 30 s without a ledger.
				if check.Draw(s.Run, "the target fails only after a long outage", false, false, true) {
					after = 45 * second
				}
				u.stallTarget(load.Stall{From: after, For: time.Hour}, true)
				u.file.Thresholds = []generate.Threshold{check.Draw(s.Run, "the aborting threshold",
					generate.Threshold{Figure: generate.Errors, Limit: 5, Aborts: true},
					generate.Threshold{Figure: generate.ErrorRate, Limit: 10, Aborts: true},
					generate.Threshold{Figure: generate.P95, Limit: 500, Aborts: true})}
			default:
				u.stop = func(env core.Env) { u.stopAfter(env, after, how == "cancelled") }
			}
		},
	}
}

// targetLatency is the response time of a target that does not stall.
const targetLatency = 10 * time.Millisecond

func userShape() Shape { return Shape{Datacenters: 2, Workers: 2, Clients: 1, Cores: 1} }

// playUser is the body of a scenario that has called newUserRun.
func playUser(s *Stage) {
	s.Client(0, s.user.play)
	s.user.skewClocks()
}

// stallTarget sets when the target does not respond to the first worker, or to any if it is down.
func (u *userRun) stallTarget(stall load.Stall, isDown bool) {
	u.isDown = isDown
	u.Shape.Engines = []Engine{{"stalling", load.Script{Latency: targetLatency, Stalls: []load.Stall{stall}}}}
}

// newUserRun draws the cluster, the job file, and when the target stalls. The gate has a ledger, and all timeouts are
// the defaults.
func (s *Stage) newUserRun(duration time.Duration) *userRun {
	const second = time.Second
	u := &userRun{Stage: s}
	s.user = u
	s.Shape.Datacenters = check.Draw(s.Run, "datacenters", 1, 1, 2)
	s.Shape.Disk = &memory.Faults{Latency: 20 * time.Millisecond}
	s.keepFor(3 * time.Minute)
	s.audit.Unattended = true
	s.Shape.Client = func(c *client.Config) { c.CancelUnattended = follow.Unattended }
	var datacenters []string
	for dc := range s.Shape.Datacenters {
		datacenters = append(datacenters, topo.Datacenter(dc))
	}
	u.file = generate.NewJobFile(s.Run, datacenters, s.Shape.Workers, duration)
	u.stallTarget(check.Draw(s.Run, "the target stalls", load.Stall{}, load.Stall{For: 1500 * time.Millisecond},
		load.Stall{From: 5 * second, For: 2 * second}, load.Stall{From: duration - 4*second, For: 2 * second}), false)
	s.Shape.Script = load.Script{Latency: targetLatency}
	s.Shape.Worker = afterWorker(s.Shape.Worker, func(_ *Stage, c *worker.Config) {
		c.Resend = worker.DefaultConfig().Resend
		if u.isDown || c.Name == topo.Worker(0, 0) {
			c.Engines[0].Engine = c.Engines[1].Engine
		}
	})
	return u
}

// play is the script of the client.
func (u *userRun) play(env core.Env, c *client.Client) {
	spec, thresholds := u.file.Job()
	if check.Draw(u.Run, "the job is large", false, false, false, false, false, true) && !u.file.HasSteps {
		u.enlarge(&spec)
	}
	judged := criteria.Of(spec, thresholds)
	judged.AddTo(&spec)
	submitted, err := u.audit.Register(env, c, spec)
	if err != nil {
		u.Run.Fatalf("not submitted: %v", err)
	}
	u.job, u.client = submitted.Job, c
	interrupted, interrupt := env.WithCancel(env.Context())
	defer interrupt()
	u.interrupt = interrupt
	followed, err := follow.Start(env, auditedGate{u.Stage, c}, follow.Config{
		Criteria: judged, Owned: true, Settle: 3 * time.Second, Interrupt: interrupted, StopNow: env.Context(),
		Open: func(begin func(*client.Session)) *client.Session { return c.FollowWith(submitted, begin) },
		Say: func(format string, args ...any) {
			if u.blocksOutput > 0 {
				u.sleep(env, u.blocksOutput)
			}
			env.Log().Info(fmt.Sprintf(format, args...))
		},
		Describe: func(err error) error { return err },
	}, func(j *follow.Job) error {
		u.audit.Witness(c, j.Session, spec)
		return nil
	})
	if err != nil {
		u.Run.Fatalf("not followed: %v", err)
	}
	faults := core.NewGroup(env, env.Context())
	faults.Go("faults", func(context.Context) error {
		u.disturbLoad(env)
		return nil
	})
	end, err := followed.Wait(func() {})
	followed.Session.Close() // the command exits
	if err != nil {
		u.Run.Fatalf("nothing is known of job %s: %v", u.job, err)
	}
	u.audit.Exited(u.file, u.job, end.Document(), &u.expected)
	u.reach(&end)
	_ = faults.Wait()
	for !u.audit.Ended(u.job) && u.World.Now() < u.audit.Disturbed+longEnough {
		u.sleep(env, time.Second)
	}
}

// reach records the coverage states of an ending.
func (u *userRun) reach(end *outcome.Ending) {
	verdict := outcome.Verdict(end.ExitCode())
	isDecided := verdict == "passed" || verdict == "failed"
	for _, state := range []struct {
		name    string
		reached bool
	}{
		{"a run " + verdict, isDecided}, {"a run had no verdict", verdict == "no verdict" || verdict == "incomplete"},
		{"a verdict needed no window", isDecided && end.WarmUp > 0 && end.Result.Unwindowed.Sent() > 0},
		{"a result named a clock", len(end.Result.Clocks) > 0},
		{"a threshold aborted a run", end.Aborted != nil}, {"a run could not be guarded", end.Unguarded},
	} {
		if state.reached {
			u.Run.Reached(state.name)
		}
	}
}

// stopAfter interrupts the command, or cancels its job as `windtunnel cancel` does.
func (u *userRun) stopAfter(env core.Env, after time.Duration, cancels bool) {
	u.sleep(env, after)
	u.expected.StoppedAt = u.World.Now()
	if !cancels {
		u.interrupt()
		return
	}
	ctx, stop := env.WithTimeout(env.Context(), 5*time.Second)
	defer stop()
	_, _ = auditedGate{u.Stage, u.client}.Cancel(ctx, u.job, "by the script") // the response does not matter
}

// auditedGate is a client whose cancels the invariants know of.
type auditedGate struct {
	stage *Stage
	*client.Client
}

// Cancel implements follow.Gate.
func (g auditedGate) Cancel(ctx context.Context, job, reason string) (protocol.Cancelling, error) {
	audit := g.stage.audit
	return audit.Cancelled(job, func() (protocol.Cancelling, error) { //nolint:wrapcheck // as the client returns it
		return audit.Model.Cancel(ctx, g.Client, job, reason)
	})
}
