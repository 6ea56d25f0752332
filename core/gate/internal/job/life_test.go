package job

import (
	"errors"
	"os"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/core/wire"
	"github.com/windtunnel/windtunnel/internal/dev/need"
)

//go:generate go test . -run=TestTheArchitectureShowsWhatEachEventDoesInEachStage -write

var stageNames = []string{"Active", "Overdue", "Stopping", "Ended", "Kept", "Expired"}

// inStage returns a job in a stage, whose one attempt is open and whose datacenter has sent no result. A job is Kept
// once it has ended and the ledger has all of it. The fixture rig passes b.world, the time and the state of the gate,
// to each step of the job.
func inStage(t *testing.T, stage Stage) *rig {
	b := runningJob(t, nil)
	b.world.Outage = 10 * time.Second // the job waits this long for results after its deadline
	switch stage {
	case Overdue:
		b.wait(b.spec.Deadline)
	case Stopping:
		b.stepAndTick(Request{&protocol.Cancel{}})
	case Ended, Kept:
		b.world.Stored = 0 // the number of the last push that the ledger has
		b.wait(b.spec.Deadline + b.world.Outage)
	}
	if stage != Ended {
		b.world.Stored = b.accounting.Pushes.Last()
	}
	b.stepAndTick()
	require.Equal(t, stage, b.stage)
	return b
}

var errFull = errors.New("full")

// happenings are the events that form the rows of the table in docs/internals/architecture.md.
var happenings = []struct {
	what   string
	happen func(*rig)
}{
	{"entries arrive", func(b *rig) { b.stepAndTick(b.nextEntry(false)) }},
	{"the last entry and the result arrive", func(b *rig) {
		b.step(b.nextEntry(true))
		b.allEffects = nil
		b.stepAndTick(Request{b.result(protocol.EndCompleted)})
	}},
	{"a client cancels", func(b *rig) { b.stepAndTick(Request{&protocol.Cancel{}}) }},
	{"a client pauses", func(b *rig) { b.stepAndTick(changeEvent(pause, 1)) }},
	{"the deadline passes", func(b *rig) { b.wait(max(b.left(), 0)) }},
	{"nothing arrives for an hour", func(b *rig) { b.wait(time.Hour) }},
	{"a worker is lost", func(b *rig) { b.stepAndTick(Request{b.closeRequest()}, Request{b.successor()}) }},
	{"the manager is replaced", func(b *rig) { b.stepAndTick(ManagerReplaced{"dc"}) }},
	{"the gate is replaced", func(b *rig) {
		b.restart()
		b.world.Stored = b.accounting.Pushes.Last()
		b.stepAndTick()
	}},
	{"the ledger has all pushes", func(b *rig) {
		b.world.Stored = b.accounting.Pushes.Last()
		b.stepAndTick()
	}},
	{"the ledger fails", func(b *rig) {
		b.world.Failure = errFull
		b.stepAndTick()
	}},
	{"a client cancels while it fails", func(b *rig) {
		b.world.Failure = errFull
		b.stepAndTick(Request{&protocol.Cancel{}})
	}},
}

// cell returns a cell of the table: what an event has done to the job. stage and revision are the job's stage and the
// revision of its result before the event.
func (b *rig) cell(stage Stage, revision uint64) string {
	var parts []string
	if b.stage != stage {
		parts = append(parts, "**"+stageNames[b.stage]+"**")
	}
	if b.revision > revision {
		parts = append(parts, map[bool]string{true: b.state.String(), false: "revised"}[revision == 0])
	}
	name := func(m wire.Message) string { return "`" + reflect.TypeOf(m).Elem().Name() + "`" }
	for _, e := range b.allEffects {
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
			parts = append(parts, map[bool]string{true: "busy", false: "unconfirmed"}[errors.Is(e.Refusal, rpc.Busy)])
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
			b.allEffects = nil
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
	if need.Write() {
		require.NoError(t, os.WriteFile(path, []byte(before+begin+table+end+after), 0o644))
		return
	}
	require.Equal(t, table, shown, "go generate ./... writes it")
}
