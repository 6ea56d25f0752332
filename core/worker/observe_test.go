package worker

import (
	"context"
	"fmt"
	"math"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/internal/roletest"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/role"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/simtest"
)

// exact is a World in which no task is delayed, so that a script can expect exact times and numbers.
var exact = sim.Config{Stalls: sim.Quiet()}

// playWithoutDelays runs a script once in a World without delays. The script acts as the manager of one worker, through
// a stage. change may adjust the worker's configuration, and the worker takes the given rare branches.
func playWithoutDelays(t *testing.T, change func(*Config), script func(r *check.Run, s *stage), rare ...string) {
	t.Helper()
	if change == nil {
		change = func(*Config) {}
	}
	simtest.CheckWith(t, simtest.Options{Seeds: 1}, func(r *check.Run) {
		s := &stage{recorder: roletest.Recorder{Taken: rare}}
		s.play(r, exact, change, func(s *stage) { script(r, s) })
	})
}

// engineFunc adapts a function to the interface of a load engine.
type engineFunc func(ctx context.Context, env core.Env, a load.Assignment, to load.Recorder) error

func (f engineFunc) Run(ctx context.Context, env core.Env, a load.Assignment, to load.Recorder) error {
	return f(ctx, env, a, to)
}

func withEngine(f engineFunc) func(*Config) {
	return func(c *Config) { c.Engines[0].Engine = f }
}

type counts = map[string]int

// counts returns the counters of s.at, the worker under test, that are not 0.
func (s *stage) counts() counts { return roletest.Counts(s.at.Counters()) }

const testStreamText = "stream=j/dc/wf/0#1"

// incidents are things that go wrong, with all that the log and the counters show of them.
var incidents = []struct {
	name   string
	change func(*Config)  // adjusts the worker's configuration; may be nil
	happen func(s *stage) // causes the incident
	counts counts         // the expected counters that are not 0
	logged []string       // the expected log lines
}{
	{"nothing", nil, func(s *stage) { s.start(time.Second) }, counts{}, nil},
	{"a run request is refused", nil, func(s *stage) {
		request := s.request(time.Second)
		request.Stream.Attempt = 0
		require.ErrorIs(s.run, s.call(protocol.MethodRun, request), rpc.Invalid)
	}, counts{"runs_refused": 1}, nil},
	{"a repeated request has an invalid plan", nil, func(s *stage) {
		s.start(time.Second)
		require.ErrorIs(s.run, s.call(protocol.MethodRun, s.request(0)), rpc.Invalid)
	}, counts{"runs_refused": 1}, nil},
	{"a stop is stale", nil, func(s *stage) {
		s.start(time.Second)
		require.Error(s.run, s.call(protocol.MethodStop, &protocol.Stop{Job: "j", Token: 4}))
	}, counts{"stale_refused": 1}, nil},
	{"a mark names an entry that was never sent", nil, func(s *stage) {
		s.start(time.Second)
		s.mark(protocol.Mark{Durable: 99, Closed: true})
	}, counts{}, []string{"WARN mark ignored " + testStreamText}},
	{"the gate is gone", nil, func(s *stage) {
		s.start(time.Minute)
		s.managerReply.NoGate = true
	}, counts{"attempts_cut_off": 1}, []string{
		"INFO attempt ended early " + testStreamText + " error=no gate responded",
	}},
	{"the gate does not know the stream", nil, func(s *stage) {
		s.sendsMarks = false
		s.start(time.Minute)
		s.sleep(600 * time.Millisecond)
		s.mark(protocol.Mark{Ended: true})
	}, counts{"entries_dropped": 2}, []string{
		"WARN entries dropped " + testStreamText + " entries=2 why=the gate does not know it",
		"INFO attempt ended early " + testStreamText + " error=context canceled",
	}},
	{"nothing becomes durable", func(c *Config) { c.Retention = time.Second }, func(s *stage) {
		s.sendsMarks = false
		s.start(100 * time.Millisecond)
	}, counts{"entries_dropped": 1}, []string{
		"WARN entries dropped " + testStreamText + " entries=1 why=retention is over",
	}},
	{"the end gets no response", nil, func(s *stage) {
		s.ignoresEnds = true
		s.start(time.Second)
		s.sleep(3 * time.Second)
		s.ignoresEnds = false
	}, counts{"calls_failed": 1}, nil},
	{"an engine provides too much", withEngine(provideTooMuch), func(s *stage) { s.start(time.Second) },
		counts{"values_dropped": 2}, nil},
	{"an engine counts too much", withEngine(countTooMuch), func(s *stage) { s.start(time.Second) },
		counts{}, []string{"ERROR counts do not fit " + testStreamText}},
	{"the manager has other times", nil, func(s *stage) {
		s.managerReply.Heartbeat, s.managerReply.Silence = time.Second, 15*time.Second // the worker's defaults
		s.sleep(3 * time.Second)
		s.managerReply.Silence = 20 * time.Second
		s.sleep(3 * time.Second)
		s.managerReply.Heartbeat = 2 * time.Second
	}, counts{}, []string{
		"WARN the manager's times apply: a heartbeat every 1s, and load stops after 20s without a response; " +
			"this worker was configured with 1s and 15s",
		"WARN the manager's times apply: a heartbeat every 2s",
	}},
	{"the manager is silent for a while", nil, func(s *stage) {
		s.ignoresBeats = true
		s.sleep(5 * time.Second)
		require.EqualError(s.run, s.at.Ready(), "no response from the manager at p:1; trying again")
		s.ignoresBeats = false
	}, counts{}, []string{"WARN no response from the manager at p:1", "INFO connected to the manager at p:1, after"}},
	{"it is asked to run while it leaves", nil, func(s *stage) {
		s.managerReply.Assigned = true // the manager has assigned load to the worker, which therefore waits
		s.worker.Stop()
		s.sleep(time.Second)
		require.ErrorIs(s.run, s.at.Ready(), role.ErrStopping)
		require.True(s.run, s.callRun(s.request(time.Second)).Ended)
		require.True(s.run, s.callRun(s.request(time.Second)).Ended, "a repeated request is not counted")
		s.managerReply.Assigned = false
	}, counts{"runs_declined": 1}, []string{
		"INFO leaving waits for=the manager", "INFO leaving waits for=nothing",
		"INFO worker stopped counters=[runs_declined=1]",
	}},
	{"another worker has its name", nil, func(s *stage) { s.nameTaken = true }, counts{}, []string{
		"ERROR worker ends: another of its name has registered worker=w", "INFO leaving waits for=nothing",
		"INFO worker stopped",
	}},
}

func provideTooMuch(_ context.Context, _ core.Env, a load.Assignment, _ load.Recorder) error {
	for i := range load.MaxProvides + 2 {
		a.Provided(load.Value{Name: fmt.Sprint("v", i)})
	}
	return nil
}

func countTooMuch(ctx context.Context, env core.Env, _ load.Assignment, to load.Recorder) error {
	for range 2 {
		to.Released(1)
		to.Done(load.Sample{BytesSent: math.MaxUint64/2 + 1})
		_ = env.Sleep(ctx, time.Second)
	}
	return nil
}

func TestEachIncidentIsCountedAndLogged(t *testing.T) {
	for _, incident := range incidents {
		t.Run(incident.name, func(t *testing.T) {
			playWithoutDelays(t, incident.change, func(r *check.Run, s *stage) {
				require.NoError(r, s.at.Ready())
				incident.happen(s)
				s.sleep(8 * time.Second)
				require.Equal(r, incident.counts, s.counts())
				logged := append([]string{"INFO connected to the manager at p:1"}, incident.logged...)
				require.NoError(r, s.recorder.Logged(logged...))
			})
		})
	}
}

func TestRequestsAreCountedByHowTheyEnded(t *testing.T) {
	engine := func(_ context.Context, _ core.Env, _ load.Assignment, to load.Recorder) error {
		to.NotStarted(5)
		for i, outcome := range []stats.Outcome{stats.OK, stats.Failed, stats.Unknown, stats.Interrupted} {
			for range i + 1 {
				to.Released(1)
				to.Done(load.Sample{Outcome: outcome})
			}
		}
		return nil
	}
	playWithoutDelays(t, withEngine(engine), func(r *check.Run, s *stage) {
		s.start(1500 * time.Millisecond)
		s.sleep(time.Second)
		want := counts{"ok": 1, "failed": 2, "unknown": 3, "interrupted": 4, "not_sent": 5}
		require.Equal(r, want, roletest.Counts(s.at.Requests()))
	})
}

func TestAWorkerThatCannotServeSaysWhy(t *testing.T) {
	playWithoutDelays(t, nil, func(r *check.Run, s *stage) {
		config := s.at.config
		config.Cores = 0
		_, err := New(s.env, config)
		require.ErrorContains(r, err, "worker: cores is 0")
		config.Cores, config.Listen = 1, "p:1"
		_, err = New(s.env, config)
		require.ErrorContains(r, err, "worker: listen on p:1: ")

		config.Listen = "p:2"
		w, err := New(roletest.WithClosedEndpoints(s.env), config)
		require.NoError(r, err)
		require.EqualError(r, w.Ready(), "the manager at p:1 has not responded yet")
		require.ErrorIs(r, w.Run(), core.ErrClosed)
		require.Error(r, w.ctx.Err(), "its tasks end")
	})
}

// Each rare branch must really change the configuration. Otherwise a simulation would report coverage that it lacks.
func TestRareBranchesShrinkTheConfiguration(t *testing.T) {
	playWithoutDelays(t, nil, func(r *check.Run, s *stage) {
		c := s.at.config
		require.Equal(r, []int{minCommands, minEntries}, []int{c.Commands, c.Buffer})
		require.Equal(r, []time.Duration{0, shortStop, minResend}, []time.Duration{c.Drain, c.StopWithin, c.Resend})
		before := s.beats
		s.sleep(10 * time.Second)
		require.InDelta(r, 10*frequentHeartbeats, s.beats-before, 1)
	}, "worker/short-command-queue", "worker/few-entries-kept", "worker/no-drain", "worker/short-stop",
		"worker/early-resend", "worker/short-heartbeat")
}

func TestRareBranchesSendEntriesEarlyAndOneByOne(t *testing.T) {
	playWithoutDelays(t, nil, func(r *check.Run, s *stage) {
		request := s.request(time.Minute)
		request.Windows.Size, request.Windows.MaximumAge = time.Minute, time.Minute
		s.sendsMarks = false
		s.callRun(request)
		s.sleep(5 * time.Second)
		require.Greater(r, len(s.reports), 4, "each heartbeat cuts an entry, although the window has not ended")
		require.Len(r, s.entries, len(s.reports))
		require.Greater(r, s.entries[len(s.entries)-1].Cumulative.OK, uint64(10))
	}, "worker/early-entries", "worker/one-entry-a-report")
}
