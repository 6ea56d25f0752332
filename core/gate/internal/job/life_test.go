package job

import (
	"errors"
	"flag"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/wire"
)

//go:generate go test . -run=TestTheArchitectureShowsWhatEachEventDoesInEachStage -write

var write = flag.Bool("write", false, "write the table of docs/internals/architecture.md")

var stageNames = []string{"Active", "Overdue", "Stopping", "Ended", "Kept", "Expired"}

// inStage returns a job in a stage, whose one attempt is open and whose datacenter has sent no result.
func inStage(t *testing.T, stage Stage) *rig {
	b := running(t, nil)
	b.world.Outage = 10 * time.Second // so long it waits for results after its deadline
	switch stage {
	case Overdue:
		b.wait(b.spec.Deadline)
	case Stopping:
		b.settle(Request{&protocol.Cancel{}})
	case Ended, Kept:
		b.world.Stored = 0
		b.wait(b.spec.Deadline + b.world.Outage)
	}
	if stage != Ended {
		b.world.Stored = b.accounting.Pushes.Last()
	}
	b.settle()
	require.Equal(t, stage, b.stage)
	return b
}

var errFull = errors.New("full")

// happenings are the rows of the table.
var happenings = []struct {
	what   string
	happen func(*rig)
}{
	{"entries arrive", func(b *rig) { b.settle(b.entry(false)) }},
	{"the last entry and the result arrive", func(b *rig) {
		b.step(b.entry(true))
		b.done = nil
		b.settle(Request{b.result(protocol.EndCompleted)})
	}},
	{"a client cancels", func(b *rig) { b.settle(Request{&protocol.Cancel{}}) }},
	{"a client pauses", func(b *rig) { b.settle(changeEvent(pause, 1)) }},
	{"the deadline passes", func(b *rig) { b.wait(max(b.left(), 0)) }},
	{"nothing arrives for an hour", func(b *rig) { b.wait(time.Hour) }},
	{"a worker is lost", func(b *rig) { b.settle(Request{b.closing()}, Request{b.successor()}) }},
	{"the manager is replaced", func(b *rig) { b.settle(ManagerReplaced{"dc"}) }},
	{"the gate is replaced", func(b *rig) {
		b.restart()
		b.world.Stored = b.accounting.Pushes.Last()
		b.settle()
	}},
	{"the ledger has all pushes", func(b *rig) {
		b.world.Stored = b.accounting.Pushes.Last()
		b.settle()
	}},
	{"the ledger fails", func(b *rig) {
		b.world.Failure = errFull
		b.settle()
	}},
	{"a client cancels while it fails", func(b *rig) {
		b.world.Failure = errFull
		b.settle(Request{&protocol.Cancel{}})
	}},
}

// cell describes what has happened to a job that was in a stage, with a revision of its result.
func (b *rig) cell(stage Stage, revision uint64) string {
	var parts []string
	if b.stage != stage {
		parts = append(parts, "**"+stageNames[b.stage]+"**")
	}
	if b.revision > revision {
		parts = append(parts, map[bool]string{true: b.state.String(), false: "revised"}[revision == 0])
	}
	name := func(m wire.Message) string { return "`" + reflect.TypeOf(m).Elem().Name() + "`" }
	for _, e := range b.done {
		switch answer := e.Answer.Body.(type) {
		case nil, *protocol.Taken:
		case *protocol.Cancelling:
			parts = append(parts, map[bool]string{true: "accepted", false: "too late"}[answer.Accepted])
		case *protocol.Changed:
			parts = append(parts, map[bool]string{true: "changed", false: "refused"}[e.Err == nil])
		case *protocol.StreamClosed:
			parts = append(parts, "closed")
		case *protocol.NextOpened:
			parts = append(parts, map[bool]string{true: "successor", false: "no successor"}[e.Err == nil])
		default:
			parts = append(parts, name(answer))
		}
		if e.Refusal != nil {
			parts = append(parts, "busy")
		}
		for _, call := range e.Calls {
			for _, m := range call.Requests {
				parts = append(parts, name(m.Body))
			}
		}
		for _, call := range e.Stops {
			parts = append(parts, name(call.Requests[0].Body)+" at once")
		}
	}
	return strings.Join(parts, ", ")
}

func TestTheArchitectureShowsWhatEachEventDoesInEachStage(t *testing.T) {
	const path, begin, end = "../../../../docs/internals/architecture.md", "<!-- life: generated -->\n", "<!-- end -->"
	table := "| event | " + strings.Join(stageNames[:Expired], " | ") + " |\n|---|---|---|---|---|---|\n"
	for _, h := range happenings {
		table += "| " + h.what
		for stage := range Expired {
			b := inStage(t, stage)
			b.done = nil
			revision := b.revision
			h.happen(b)
			table += " | " + b.cell(stage, revision)
		}
		table += " |\n"
	}
	page, err := os.ReadFile(path)
	require.NoError(t, err)
	before, rest, _ := strings.Cut(string(page), begin)
	shown, after, found := strings.Cut(rest, end)
	require.True(t, found, "%s has no place for the table", path)
	if *write {
		require.NoError(t, os.WriteFile(path, []byte(before+begin+table+end+after), 0o644))
		return
	}
	require.Equal(t, table, shown, "go generate ./... writes it")
}

// Whatever happens in whichever order: stages move forward, an end stays, nothing starts once the job is not active,
// whatever is promised asks for a checkpoint, and a restored job shows what it showed.
func TestAJobKeepsItsRulesUnderAnyEvents(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		b := accepted(t, func(p *Plan) {
			p.Spec.LostWorkers = protocol.LostPolicy(rapid.IntRange(0, 2).Draw(t, "policy"))
		})
		stage, state := b.stage, b.state
		step := func(event func() Event) func(*rapid.T) { return func(*rapid.T) { b.step(event()) } }
		t.Repeat(map[string]func(*rapid.T){
			"tick": step(func() Event { return Tick{} }),
			"start": func(*rapid.T) {
				if len(b.starts) > 0 {
					b.settle(Turn{b.starts[0].Shares[0]}, b.split())
					b.starts = nil
				}
			},
			"entry":     func(t *rapid.T) { b.step(b.entry(rapid.Bool().Draw(t, "final"))) },
			"result":    step(func() Event { return Request{b.result(protocol.EndCompleted)} }),
			"close":     step(func() Event { return Request{b.closing()} }),
			"successor": step(func() Event { return Request{b.successor()} }),
			"cancel":    step(func() Event { return Request{&protocol.Cancel{}} }),
			"adopt":     step(func() Event { return ManagerReplaced{"dc"} }),
			"wait": func(t *rapid.T) {
				b.wait(rapid.SampledFrom([]time.Duration{time.Second, time.Minute}).Draw(t, "d"))
			},
			"ledger": func(t *rapid.T) {
				b.world.Failure = rapid.SampledFrom([]error{nil, errFull}).Draw(t, "failure")
			},
			"restart": func(t *rapid.T) {
				b.step(Shutdown{}) // so that the job has the present time
				status, account := b.status(), b.accounting.Of(b.stream())
				b.restart()
				restored := b.status()
				require.GreaterOrEqual(t, restored.Version, status.Version)
				restored.Version = status.Version
				require.Equal(t, status, restored)
				require.Equal(t, account, b.accounting.Of(b.stream()))
				stage = min(stage, b.stage)
			},
			"": func(t *rapid.T) {
				require.True(t, b.stage >= stage || b.stage == Ended && stage == Kept, "from %d to %d", stage, b.stage)
				require.Equal(t, b.stage >= Ended, b.state.Terminal())
				require.True(t, !state.Terminal() || b.state == state)
				require.Zero(t, b.config.Counters.TransitionsRefused.Load())
				for _, e := range b.done {
					require.True(t, len(e.Starts) == 0 || stage == Active)
					require.True(t, e.Urgent || len(e.Calls) == 0 && e.Err == nil && !e.Ended, "%+v", e)
					require.False(t, e.Refusal != nil && e.Answer.Body != nil, "two answers")
					require.False(t, slices.ContainsFunc(e.Stops, func(c Call) bool {
						return c.Requests[0].Method != protocol.MethodJobEnd
					}), "only ends pass the ledger")
				}
				stage, state, b.done = b.stage, b.state, nil
			},
		})
	})
}
