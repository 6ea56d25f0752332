package main

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"

	"github.com/anishathalye/porcupine"

	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/check/model"
	"github.com/windtunnel/windtunnel/sim/trace"
)

// The histories have twenty clients on ten keys. A fifth of the operations get no response: they took effect, take
// effect later, or never do.
const (
	historyClients = 20
	historyKeys    = 10
	historyLong    = 100_000 // the number of operations of the longest history
	historyTurns   = 50      // the time limit for checking a history, as a multiple of the flag -slice
)

// measureHistory times the linearizability check of a long history that records when each operation took effect, as a
// simulator can. It also finds the longest history without these records that porcupine decides within the time limit.
func measureHistory(s settings) ([]figure, error) {
	within := historyTurns * s.slice
	h := playHistory(historyLong, true)
	began := processorTime()
	if judged := check.Linearizable(model.KeyValue[int](), h, within); judged != check.Ok {
		return nil, fmt.Errorf("a history of %d operations is %v", historyLong, judged)
	}
	took := processorTime() - began
	decided, undecided := 0, 0
	for n := 100; n <= historyLong && undecided == 0; n *= 10 {
		alone := unaided(playHistory(n, false))
		if porcupine.CheckOperationsTimeout(model.KeyValue[int](), alone, within) == porcupine.Ok {
			decided = n
		} else {
			undecided = n
		}
	}
	figures := []figure{{
		what:  fmt.Sprintf("%s operations, %v without a response, effects seen", number(historyLong), unanswered(h)),
		value: number(took.Seconds()) + " CPU s",
	}, {
		what:  fmt.Sprintf("without them: the longest that porcupine decides in %v", within),
		value: number(float64(decided)) + " operations",
	}}
	if undecided > 0 {
		figures = append(figures, figure{
			what: "the shortest that it does not", value: number(float64(undecided)) + " operations",
		})
	}
	return figures, nil
}

func unanswered(h *check.History) int {
	n := 0
	for _, op := range h.Operations() {
		if op.Ending != trace.Returned {
			n++
		}
	}
	return n
}

// unaided converts a history for porcupine without the observed effects: an operation without a response may take
// effect until the end.
func unaided(h *check.History) []porcupine.Operation {
	var all []porcupine.Operation
	for _, op := range h.Operations() {
		asked := porcupine.Operation{ClientId: op.Client, Input: op.Input, Call: op.Called.Position}
		asked.Output, asked.Return = check.NoAnswer{}, math.MaxInt64
		if op.Ending == trace.Returned {
			asked.Output, asked.Return = op.Output, op.Ended.Position
		}
		all = append(all, asked)
	}
	return all
}

// caller is a client that contributes operations to a history.
type caller struct {
	number int
	op     *check.Operation
	input  any
	output any
	done   bool // the operation has taken effect
}

// playHistory runs operations on a store, one step of one client at a time. If seen is set, the history records
// their effects.
func playHistory(operations int, seen bool) *check.History {
	random := rand.New(rand.NewPCG(1, 2))
	h := check.NewHistory(nil)
	store := map[string]int{}
	clients := make([]caller, historyClients)
	for i := range clients {
		clients[i].number = i
	}
	var late []caller // clients that gave up, whose operation may still take effect
	next := historyClients
	for called := 0; called < operations; {
		if len(late) > 0 && random.IntN(10*historyClients) == 0 {
			at := random.IntN(len(late))
			late[at].perform(store, seen)
			late = slices.Delete(late, at, at+1)
		}
		c := &clients[random.IntN(historyClients)]
		// This is drawn twice for each operation, so about a fifth of the operations get no response.
		silent := c.op != nil && random.IntN(9) == 0
		switch {
		case c.op == nil:
			c.input = request(random, called)
			c.op = h.Call(c.number, c.input)
			called++
		case silent: // the client gives up, and continues as a new client
			if !c.done && random.IntN(2) == 0 {
				late = append(late, *c)
			}
			*c = caller{number: next}
			next++
		case !c.done:
			c.perform(store, seen)
		default:
			c.op.Return(c.output)
			*c = caller{number: c.number}
		}
	}
	if seen {
		h.Resolve()
	}
	return h
}

func request(random *rand.Rand, value int) any {
	key := fmt.Sprintf("k%d", random.IntN(historyKeys))
	if random.IntN(2) == 0 {
		return model.Get{Key: key}
	}
	return model.Put[int]{Key: key, Value: value}
}

// perform lets the operation take effect, and records that if seen is set.
func (c *caller) perform(store map[string]int, seen bool) {
	c.done = true
	if seen {
		c.op.TookEffect()
	}
	switch in := c.input.(type) {
	case model.Put[int]:
		store[in.Key] = in.Value
	case model.Get:
		c.output = model.None[int]()
		if value, ok := store[in.Key]; ok {
			c.output = model.Some(value)
		}
	}
}
