package register

import "slices"

// maxTicks is the maximum number of ticks of an operation, and maxOpen the maximum number of open operations:
// further ones are refused.
const (
	maxTicks = 20
	maxOpen  = 64
)

// operation is a read or a write in progress. It has two rounds: the first asks a majority for their versions,
// the second stores one version at a majority, so that the first round of every later operation finds it. A write
// stores a version newer than all that it has received. A read stores the newest that it has received: if only a
// minority had it, a later read could still return an earlier value.
type operation struct {
	id       uint64
	reads    bool
	value    string // to be written
	ticks    int
	round    Round
	phase    Kind // Query, then Store
	answered []string
	newest   Version // received in the first round; stored in the second
}

func (r *Replica) start(op *operation) uint64 {
	r.begin(op, Query)
	op.id = op.round.Number
	if len(r.open) == maxOpen {
		r.answer(op, Refused)
		return op.id
	}
	r.open = append(r.open, op)
	r.sendRequests(op)
	r.proceed(op)
	return op.id
}

// begin starts a round. This replica counts as having answered.
func (r *Replica) begin(op *operation, phase Kind) {
	r.rounds++
	op.round = Round{r.state.Life, r.rounds} // Life counts the replica's starts
	op.phase, op.answered = phase, []string{r.name}
}

// sendRequests sends the request to all members that have not answered.
func (r *Replica) sendRequests(op *operation) {
	m := Message{Kind: op.phase, Round: op.round}
	if op.phase == Store {
		m.Version = op.newest
	}
	for _, member := range r.members {
		if !slices.Contains(op.answered, member) {
			r.send(member, m)
		}
	}
}

// count records a response. Responses to a finished round or to a round from before a restart are ignored: they
// describe the state before the request.
func (r *Replica) count(from string, m Message) {
	i := slices.IndexFunc(r.open, func(op *operation) bool { return op.round == m.Round })
	if i < 0 || slices.Contains(r.open[i].answered, from) {
		return
	}
	op := r.open[i]
	op.answered = append(op.answered, from)
	if op.newest.Before(m.Version) {
		op.newest = m.Version
	}
	r.proceed(op)
}

// proceed starts the next round, or answers the operation, once a majority has answered.
func (r *Replica) proceed(op *operation) {
	if len(op.answered) <= len(r.members)/2 {
		return
	}
	if op.phase == Store {
		r.answer(op, Done)
		return
	}
	// Use this replica's current version: another write may have added a newer one since the round began.
	if op.newest.Before(r.state.Version) {
		op.newest = r.state.Version
	}
	if !op.reads {
		op.newest = Version{Counter: op.newest.Counter + 1, Writer: r.name, Value: op.value}
	}
	r.keep(op.newest) // persisted before any message is sent, so that this version is not reused after a restart
	r.begin(op, Store)
	r.sendRequests(op)
	r.proceed(op)
}

// giveUp ends an operation that no majority has answered. A write whose version was sent may still take effect.
func (r *Replica) giveUp(op *operation) {
	if op.reads || op.phase == Query {
		r.answer(op, Refused)
		return
	}
	r.answer(op, Unknown)
}

func (r *Replica) answer(op *operation, outcome Outcome) { // r.ready is the output that the caller collects
	r.open = slices.DeleteFunc(r.open, func(other *operation) bool { return other == op })
	r.ready.Answers = append(r.ready.Answers, Answer{op.id, outcome, op.newest.Value})
}
