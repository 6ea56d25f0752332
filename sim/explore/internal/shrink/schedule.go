package shrink

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/sim/choice"
)

// schedule holds the non-default choices of a run in the order in which shrinking removes them: sorted by kind, with
// configuration and faults first, then by stream, then by number. A question is a choice without its answer: a stream
// and a number in it.
type schedule []entry

// entry is one choice with its answer, which is not 0.
type entry struct {
	stream *stream
	n      uint64 // number of the question in its stream
	answer int
	order  uint64 // number of the question in the whole run, from 1; 0: not known
}

// stream is a sequence of questions. A search has only one stream value for each name, so pointers can be compared.
type stream struct {
	name string // with its kind, as in a key: "pick g1#0/push"
	id   uint64
	kind kind
}

// kind is the position of a kind of choice in the order of removal. The kinds that make a failure hardest to understand
// are removed first.
type kind uint8

// The kinds of choices, in the order of removal.
const (
	config kind = iota
	fault
	seed  // the seed of a source of random numbers
	delay // how long a message or a write takes
	stall // a pause of a task
	pick  // which task runs next
	kinds // the number of kinds
)

func kindOf(name string) kind {
	word, _, _ := strings.Cut(name, " ")
	at := slices.Index([]string{"config", "fault", "seed", "delay", "stall"}, word)
	if at < 0 {
		return pick
	}
	return kind(at)
}

// isConfigOrFault reports whether the choice is about the configuration or a fault.
func (e entry) isConfigOrFault() bool { return e.stream.kind <= fault }

// isWait reports whether the choice is about how long something takes.
func (e entry) isWait() bool { return e.stream.kind == stall || e.stream.kind == delay }

// streams has the streams of a search by name.
type streams map[string]*stream

func (s streams) named(name string) *stream {
	known := s[name]
	if known == nil {
		known = &stream{name: name, id: choice.HashString(0, name), kind: kindOf(name)}
		s[name] = known
	}
	return known
}

// schedule returns the choices that a map has by key.
func (s streams) schedule(choices map[string]int) schedule {
	all := make(schedule, 0, len(choices))
	for key, answer := range choices {
		name, n, ok := choice.SplitKey(key)
		if ok && answer != 0 {
			all = append(all, entry{stream: s.named(name), n: n, answer: answer})
		}
	}
	slices.SortFunc(all, compare)
	return all
}

// Keys returns the keys of choices in the order in which shrinking removes them.
func Keys(choices map[string]int) []string {
	found := streams{}
	keys := slices.Collect(maps.Keys(choices))
	slices.SortFunc(keys, func(a, b string) int {
		nameA, nA, _ := choice.SplitKey(a)
		nameB, nB, _ := choice.SplitKey(b)
		return compare(entry{stream: found.named(nameA), n: nA}, entry{stream: found.named(nameB), n: nB})
	})
	return keys
}

// compare compares the questions of two entries, not their answers.
func compare(a, b entry) int {
	if a.stream == b.stream {
		return cmp.Compare(a.n, b.n)
	}
	return cmp.Or(cmp.Compare(a.stream.kind, b.stream.kind), strings.Compare(a.stream.name, b.stream.name))
}

func (e entry) key() string { return choice.JoinKey(e.stream.name, e.n) }

func (e entry) identity() uint64 { return choice.Mix(choice.Mix(e.stream.id, e.n), uint64(e.answer)) }

// identity returns a hash of the choices. It is a sum, so that the identity of a schedule without one of its
// choices is a subtraction.
func (s schedule) identity() (sum uint64) {
	for _, e := range s {
		sum += e.identity()
	}
	return sum
}

func (s schedule) byKey() map[string]int {
	all := make(map[string]int, len(s))
	for _, e := range s {
		all[e.key()] = e.answer
	}
	return all
}

// find returns the position of a question.
func (s schedule) find(e entry) (int, bool) { return slices.BinarySearchFunc(s, e, compare) }

func (s schedule) has(e entry) bool {
	_, found := s.find(e)
	return found
}

// common returns the choices of group that s still has.
func (s schedule) common(group schedule) schedule {
	var common schedule
	for _, e := range group {
		if s.has(e) {
			common = append(common, e)
		}
	}
	return common
}

// where returns the choices that satisfy a condition.
func (s schedule) where(wanted func(entry) bool) schedule {
	var found schedule
	for _, e := range s {
		if wanted(e) {
			found = append(found, e)
		}
	}
	return found
}

// without returns the choices that are not in removed, whatever their answers are there.
func (s schedule) without(removed schedule) schedule {
	if !slices.IsSortedFunc(removed, compare) {
		removed = slices.SortedFunc(slices.Values(removed), compare)
	}
	left := make(schedule, 0, len(s))
	for _, e := range s {
		for len(removed) > 0 && compare(removed[0], e) < 0 {
			removed = removed[1:]
		}
		if len(removed) == 0 || compare(removed[0], e) != 0 {
			left = append(left, e)
		}
	}
	return left
}

// with returns the choices with another answer to one question, which may be a new one.
func (s schedule) with(changed entry) schedule {
	at, found := s.find(changed)
	if found {
		result := slices.Clone(s)
		result[at] = changed
		return result
	}
	return slices.Insert(slices.Clone(s), at, changed)
}

// groupBy groups choices by a name, in order.
func groupBy[K comparable](s schedule, name func(entry) K) []schedule {
	var groups []schedule
	at := map[K]int{}
	for _, e := range s {
		i, known := at[name(e)]
		if !known {
			i = len(groups)
			at[name(e)] = i
			groups = append(groups, nil)
		}
		groups[i] = append(groups[i], e)
	}
	return groups
}

func byStream(s schedule) []schedule { return groupBy(s, func(e entry) *stream { return e.stream }) }

// singletons returns each choice as a group of its own.
func singletons(s schedule) []schedule { return slices.Collect(slices.Chunk(s, 1)) }

// episode identifies the choices that belong to one fault. The streams "nemesis/cut/where" and "nemesis/cut/when" have
// the subject "nemesis/cut/", and use the same question number n for the same fault.
type episode struct {
	subject string
	n       uint64
}

func episodeOf(e entry) episode {
	name := e.stream.name
	return episode{name[:strings.LastIndexByte(name, '/')+1], e.n}
}
