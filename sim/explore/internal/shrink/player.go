package shrink

import (
	"cmp"
	"slices"

	"github.com/windtunnel/windtunnel/sim/choice"
)

// player answers the questions (choice.Choice) of a run from a schedule, and gives the default answer to all other
// questions. Each question belongs to a stream, a named sequence of questions such as the latencies of one link. A
// player only reads its schedule, so several players can share a schedule.
type player struct {
	schedule schedule
	count    uint64             // number of questions asked so far
	used     []uint64           // for each choice of the schedule, the value of count when it was used; 0: never
	byName   map[string]section // by the name of the stream, which includes its kind; see nameOf
	byID     map[uint64]section // like byName, but by stream ID; filled at a stream's first question
}

// section is the part of a schedule that belongs to one stream.
type section struct{ begin, end int }

func newPlayer(s schedule) *player {
	p := &player{
		schedule: s, used: make([]uint64, len(s)), byName: map[string]section{}, byID: map[uint64]section{},
	}
	for begin := 0; begin < len(s); {
		end := begin + 1
		for end < len(s) && s[end].stream == s[begin].stream {
			end++
		}
		p.byName[s[begin].stream.name] = section{begin, end}
		begin = end
	}
	return p
}

var _ choice.Scheduled = (*player)(nil)

// Choose implements choice.Chooser.
func (p *player) Choose(c choice.Choice) int {
	p.count++
	at, found := p.find(c)
	if !found || p.schedule[at].answer >= c.Alternatives {
		return 0
	}
	p.used[at] = p.count
	return p.schedule[at].answer
}

// Schedule implements choice.Scheduled, for runs in another process.
func (p *player) Schedule() (choice.Schedule, bool) {
	return choice.Schedule{Answers: p.schedule.byKey()}, true
}

// Answered implements choice.Scheduled. It records the answer that a run in another process has given to a question.
func (p *player) Answered(c choice.Choice, answer int) {
	p.count++
	if at, found := p.find(c); found && p.schedule[at].answer == answer {
		p.used[at] = p.count
	}
}

// find returns the position of a question in the schedule.
func (p *player) find(c choice.Choice) (int, bool) {
	part, known := p.byID[c.Stream.ID()]
	if !known {
		part = p.byName[nameOf(c.Stream)]
		p.byID[c.Stream.ID()] = part
	}
	at, found := slices.BinarySearchFunc(p.schedule[part.begin:part.end], c.N, func(e entry, n uint64) int {
		return cmp.Compare(e.n, n)
	})
	return part.begin + at, found
}

// usedChoices returns the choices that made a difference. Removing all other choices leaves the run the same.
func (p *player) usedChoices() schedule {
	used := make(schedule, 0, len(p.schedule))
	for i, e := range p.schedule {
		if p.used[i] > 0 {
			e.order = p.used[i]
			used = append(used, e)
		}
	}
	return used
}

func nameOf(s *choice.Stream) string { return s.Kind().String() + " " + s.Label() }

// questions describes the questions that a run asked in one stream.
type questions struct {
	name   string // the name of the stream, with its kind
	count  uint64 // number of questions
	answer int    // the largest possible answer
	order  int    // position among the streams, by their first question
}

// observer is a player that records which questions are asked.
type observer struct {
	*player
	seen map[string]questions // by name of the stream
}

func newObserver(s schedule) *observer {
	return &observer{player: newPlayer(s), seen: map[string]questions{}}
}

// Choose implements choice.Chooser.
func (o *observer) Choose(c choice.Choice) int {
	name := nameOf(c.Stream)
	q, known := o.seen[name]
	if !known {
		q = questions{name: name, order: len(o.seen)}
	}
	q.count, q.answer = max(q.count, c.N+1), max(q.answer, c.Alternatives-1)
	o.seen[name] = q
	return o.player.Choose(c)
}

// similarStreams returns the streams that have one of the given names, or a name that differs in one part at most: in a
// run with other random numbers, a job has another name but does the same work.
func (o *observer) similarStreams(names []string) []questions {
	var found []questions
	for name, q := range o.seen {
		if slices.ContainsFunc(names, func(given string) bool { return similarNames(given, name) }) {
			found = append(found, q)
		}
	}
	slices.SortFunc(found, func(a, b questions) int { return cmp.Compare(a.order, b.order) })
	return found
}
