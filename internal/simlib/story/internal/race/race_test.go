package race

import (
	"testing"
	"time"

	"github.com/anishathalye/porcupine"
	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/trace"
)

// recorder builds a trace in which step n happens at n milliseconds.
type recorder struct{ events []trace.Event }

func (r *recorder) add(step uint64, lane string, kind trace.Kind, cause uint64, text string) uint64 {
	id := uint64(len(r.events) + 1)
	r.events = append(r.events, trace.Event{
		ID: id, Step: step, At: time.Duration(step) * time.Millisecond,
		Lane: lane, Kind: kind, Cause: cause, Text: text,
	})
	return id
}

// step adds a step of a task with its notes.
func (r *recorder) step(step uint64, lane string, cause uint64, notes ...string) uint64 {
	id := r.add(step, lane, trace.Step, cause, "")
	for _, text := range notes {
		r.add(step, lane, trace.Note, id, text)
	}
	return id
}

func (r *recorder) texts(race Race) (texts []string) {
	for _, i := range race.Events {
		if text := r.events[i].Text; text != "" {
			texts = append(texts, text)
		}
	}
	return texts
}

// A Race is the selection of a trace's events that explains a failure. Its Anchor is the event at which the failure
// shows.
func TestTheRaceHasTheEventsOfADelayButNoRoutineEvents(t *testing.T) {
	r := &recorder{}
	for step := range uint64(50) {
		r.step(1+step, "w1/beat", 0, "heartbeat")
	}
	before := r.step(60, "g1/push", 0, "decided")
	r.step(61, "g1/level", 0, "job j111111 level NONE -> REJECT", "job j222222 level NONE -> REJECT")
	r.step(62, "w1/beat", 0, "heartbeat")
	after := r.step(70, "g1/push", before, "pushed")
	r.add(70, "world", trace.Fail, after, "broken")
	r.step(71, "w1/beat", 0, "heartbeat")
	stall := trace.Choice{Key: "stall g1#0/push 1", Answer: 3, Step: 60, At: 60 * time.Millisecond, Lane: "g1/push"}
	undone := trace.Choice{Key: "pick w1#0/beat 4", Answer: 1, Step: 5, Lane: "w1/beat"}
	setting := trace.Choice{Key: "config workers 0", Answer: 1}

	race := Find(explore.Outcome{
		Trace: r.events, Choices: []trace.Choice{setting, undone, stall},
		Failure: &explore.Failure{Invariant: true, Who: "g1/push", Message: "job j111111 acted under REJECT"},
	}, explore.Choices{stall.Key: 3, setting.Key: 1}, nil)

	require.Equal(t, []string{"decided", "job j111111 level NONE -> REJECT", "pushed", "broken"}, r.texts(race))
	require.Equal(t, []trace.Choice{stall}, race.Choices)
	require.Equal(t, trace.Fail, r.events[race.Anchor].Kind)
}

func TestATimeoutShowsTheStuckTaskAndNoUnrelatedEvent(t *testing.T) {
	r := &recorder{}
	sent := r.add(1, "g1", trace.Send, 0, "g1 → c1 item")
	r.add(2, "c1", trace.Deliver, sent, "g1 → c1 item")
	r.step(3, "c1/receive", 0, "push 12 arrived", "called the callback")
	unrelated := r.add(9, "w1", trace.Deliver, 0, "m1 → w1 heartbeat")
	r.add(9, "world", trace.Fail, unrelated, "broken")

	race := Find(explore.Outcome{
		Trace: r.events, Failure: &explore.Failure{Invariant: true, Message: "push 12 waits too long"},
	}, nil, &explore.Closest{Failing: r.events[0]})

	require.Equal(t, []string{"g1 → c1 item", "g1 → c1 item", "push 12 arrived", "called the callback", "broken"},
		r.texts(race))
	require.Zero(t, race.Differs) // the first selected event is where the run differs from the closest passing run
}

func TestAHistoryIsAnchoredAtItsWrongResponseAndNamesTheCaller(t *testing.T) {
	r := &recorder{}
	r.step(1, "g1/merge", 0, "merged")
	r.step(2, "g1/serve", 0, "served a read")
	r.add(9, "world", trace.Fail, 0, "broken")
	judged := explore.Judged{Name: "register", Judgement: explore.NotLinearizable, Model: porcupine.Model{
		Init: func() any { return 0 },
		Step: func(state, input, output any) (bool, any) {
			if input == "set" {
				return true, 1
			}
			return output == state, state
		},
	}}
	for client, op := range []trace.Operation{{Input: "set"}, {Input: "get", Output: 7}} {
		step, position := uint64(client+1), int64(2*client+1)
		op.Client, op.Ending = client, trace.Returned
		op.Called = trace.Stamp{Position: position, Step: step}
		op.Ended = trace.Stamp{Position: position + 1, Step: step}
		judged.Operations = append(judged.Operations, op)
		judged.Checked = append(judged.Checked, porcupine.Operation{
			ClientId: client, Input: op.Input, Output: op.Output, Call: position, Return: position + 1,
		})
	}

	race := Find(explore.Outcome{
		Trace: r.events, Judged: []explore.Judged{judged}, Failure: &explore.Failure{Key: "register", Invariant: true},
	}, nil, nil)

	require.Equal(t, "served a read", r.events[race.Anchor].Text)
	require.Contains(t, race.Wrong, `get on g1/serve returned "7"`)
	require.NotContains(t, r.texts(race), "broken", "the end of the run, where the history is checked, says nothing")
}

func TestAClientIsNamedOnlyIfItsTaskOrNodeIdentifiesIt(t *testing.T) {
	r := &recorder{}
	var operations []trace.Operation
	for i, call := range []struct {
		client int
		lane   string
	}{{0, "a/x"}, {0, "a/x"}, {1, "b/x"}, {1, "b/y"}, {2, "c/x"}, {2, "d/x"}, {3, "e/x"}, {4, "e/x"}} {
		r.step(uint64(i+1), call.lane, 0)
		operations = append(operations, trace.Operation{Client: call.client, Called: trace.Stamp{Step: uint64(i + 1)}})
	}
	require.Equal(t, map[int]string{0: "a/x", 1: "b"}, Callers(r.events, operations))
}

func TestARunWithoutATraceHasNoRace(t *testing.T) {
	require.Equal(t, Race{Anchor: -1, Differs: -1}, Find(explore.Outcome{Failure: &explore.Failure{}}, nil, nil))
}

func TestEventsMarkedRelevantReplaceTheHeuristicSelection(t *testing.T) {
	r := &recorder{}
	r.add(1, "db", trace.Fault, 0, "a reply is lost")
	r.step(2, "db", 0, "UPDATE accounts", "SELECT 1")
	r.events[2].Relevant = true
	r.add(3, "db", trace.Node, 0, "crash")
	checks := r.step(4, "test", 0, "the balance is read")
	r.add(4, "test", trace.Fail, checks, "balance")
	failure := &explore.Failure{Key: "balance", Message: "the balance is wrong", Who: "test"}
	require.Equal(t, []string{"a reply is lost", "UPDATE accounts", "balance"},
		r.texts(Find(explore.Outcome{Trace: r.events, Failure: failure}, nil, nil)))
}
