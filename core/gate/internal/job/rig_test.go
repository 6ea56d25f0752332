package job

import (
	"maps"
	"math"
	"slices"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/gate/internal/accounting"
	"github.com/windtunnel/windtunnel/core/gate/internal/pushlog"
	"github.com/windtunnel/windtunnel/core/internal/roletest"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/core/wire"
)

var start = stats.At(time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC))

// rig is a test fixture: a job with a ledger, and the state that its driver, the gate's task for the job, would have.
type rig struct {
	*Job
	t          require.TestingT
	plan       *Plan
	recorder   roletest.Recorder         // records the job's facts and log
	world      Now                       // the time and the gate's conditions, passed to each step
	starts     []*Start                  // the sets of workflows that the job has queued
	pushes     map[uint64]pushlog.Record // the pushes in the ledger, by number
	allEffects []Effects                 // the effects of all steps
}

func goodPlan() *Plan {
	return &Plan{Key: "k", AcceptedAt: start, Spec: protocol.JobSpec{
		Name: "job", Datacenters: []string{"dc"}, Windows: stats.DefaultConfig(),
		Deadline: time.Minute, ResultWait: 30 * time.Second, Stuck: time.Hour,
		Workflows: []protocol.WorkflowSpec{{
			Name: "wf", Engine: "scripted", Cores: 2,
			Plan:   load.Plan{Rate: load.PerSecond(10), Duration: 3 * time.Second},
			Target: load.Target{Method: "GET", URL: "http://target/", Timeout: time.Second},
		}},
	}}
}

// accepted returns a job whose first workflows are queued. change may be nil.
func accepted(t require.TestingT, change func(*Plan)) *rig {
	// Stored and Delivered are push numbers. With the maximum, every push counts as stored and delivered.
	b := &rig{t: t, plan: goodPlan(), pushes: map[uint64]pushlog.Record{}, world: Now{
		Time: start, Stored: math.MaxUint64, Delivered: math.MaxUint64,
		Managers: map[string]Manager{"dc": {Incarnation: 1, Term: 1, Edition: protocol.Edition}},
	}}
	if change != nil {
		change(b.plan)
	}
	var err error
	b.Job, err = New("j", b.plan, Config{
		Config: accounting.Config{
			Observer: &b.recorder, Windows: b.plan.Spec.Windows, PushInterval: time.Second, PushBytes: 1 << 20,
			LogPushes: 1000, LogBytes: 1 << 30,
		},
		Counters: &Counters{}, Ledger: true, Heartbeat: time.Second, QueueWait: time.Hour, CancelWait: 10 * time.Second,
		Retention: 10 * time.Minute, PushTimeout: 4 * time.Second,
	}, start)
	require.NoError(t, err)
	b.stepAndTick()
	return b
}

// runningJob returns a job whose first attempt is open. The event Turn says that the gate is about to dispatch a share.
func runningJob(t require.TestingT, change func(*Plan)) *rig {
	b := accepted(t, change)
	b.stepAndTick(Turn{b.starts[0].Shares[0]}, b.split())
	require.Equal(t, protocol.JobRunning, b.state)
	return b
}

func (b *rig) step(e Event) Effects {
	effects := b.Step(b.world, e)
	b.starts, b.allEffects = append(b.starts, effects.Starts...), append(b.allEffects, effects)
	return effects
}

// stepAndTick passes each event to the job, and then a Tick, as a driver does.
func (b *rig) stepAndTick(events ...Event) {
	for _, e := range append(events, Tick{}) {
		b.step(e)
	}
}

func (b *rig) wait(d time.Duration) {
	b.world.Time = b.world.Time.Add(d)
	b.stepAndTick()
}

// restart replaces the job by the job that another gate would restore from the ledger.
func (b *rig) restart() {
	b.storePushes()
	b.Job, b.starts = b.restore(wire.Marshal(b.Job)), nil
	b.step(Resume{})
}

func (b *rig) storePushes() {
	for _, r := range b.accounting.Pushes.Changes() {
		b.pushes[r.Number] = r // no push is dropped
	}
}

// restore returns the job of a stored state, with the stored pushes.
func (b *rig) restore(state []byte) *Job {
	var records []pushlog.Record
	for _, n := range slices.Sorted(maps.Keys(b.pushes)) {
		records = append(records, b.pushes[n])
	}
	j, err := Restore("j", b.plan, state, records, b.config, b.world.Time)
	require.NoError(b.t, err)
	return j
}

// split returns the manager's response to the dispatch of the newest start: how it has split the load over workers.
func (b *rig) split() Split { return b.splitOf(b.starts[len(b.starts)-1].Shares[0]) }

// splitOf is like split, but for any share of the newest start.
func (b *rig) splitOf(share Share) Split {
	_, x := b.shareOf(share.Workflow, share.Datacenter)
	return Split{Start: b.starts[len(b.starts)-1], Share: share, Split: &protocol.Split{
		Shards: []protocol.Shard{{Cores: 2, Plan: x.spec.Plan, Worker: "w", Incarnation: 9}},
	}}
}

// stream returns the current attempt of the first workflow.
func (b *rig) stream() stats.Stream {
	stream := stats.Stream{Job: "j", Datacenter: "dc", Workflow: "wf", Attempt: 1}
	for stream = range b.workflows[0].shares[0].streams {
	}
	return stream
}

// closeRequest returns the manager's request to close the current attempt, because its worker is dead.
func (b *rig) closeRequest() *protocol.CloseStream {
	return &protocol.CloseStream{
		Stream: b.stream(), Token: Token, Worker: "w", Incarnation: 9, Reason: "dead",
		Term: b.world.Managers["dc"].Term,
	}
}

// successor returns the manager's request to open the attempt after the current attempt.
func (b *rig) successor() *protocol.NextAttempt {
	return &protocol.NextAttempt{
		Stream: b.stream(), Token: Token, Worker: "w", Incarnation: 9, Cores: 2, Term: b.world.Managers["dc"].Term,
	}
}

func (b *rig) result(end protocol.EndState) *protocol.Result {
	return &protocol.Result{
		Job: "j", Workflow: "wf", Datacenter: "dc", Token: Token, Incarnation: 1,
		Count: uint64(len(b.allEffects)), Send: 1,
		State: end, Attempts: []protocol.AttemptEnd{{Attempt: b.stream().Attempt, Worker: "w"}},
	}
}

// nextEntry returns the next entry of the current attempt, with one request. N is the entry's number, and K its window.
func (b *rig) nextEntry(final bool) Entries {
	account := b.accounting.Of(b.stream())
	e := stats.Entry{
		Stream: b.stream(), N: account.Last + 1, K: int64(b.world.Time) / int64(b.spec.Windows.Size), Final: final,
		Delta: stats.Counts{OK: 1}, Cumulative: stats.Counts{OK: account.Applied.OK + 1},
		Position: account.Position + 1,
	}
	return Entries{Datacenter: "dc", Reports: []accounting.Report{
		{Source: stats.Source{Worker: "w", Incarnation: 9}, Entries: []stats.Entry{e}},
	}}
}
