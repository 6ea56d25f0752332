package choice

import "slices"

// Replayer gives recorded answers to the questions (values of Choice) that a run asks. Other questions get the default
// answer, or the answer of a fallback chooser.
type Replayer struct {
	recorded map[string]*recorded
	fallback Chooser // answers what was not recorded; nil: 0
	key      []byte  // a buffer for the key of the current question
}

type recorded struct {
	answer     int
	queried    bool
	outOfRange bool
}

// NewReplayer returns a Replayer of answers by key. fallback answers all other questions; if it is nil, they get 0.
func NewReplayer(answers map[string]int, fallback Chooser) *Replayer {
	r := &Replayer{recorded: make(map[string]*recorded, len(answers)), fallback: fallback}
	for key, answer := range answers {
		r.recorded[key] = &recorded{answer: answer}
	}
	return r
}

// Choose returns the recorded answer. An answer out of range counts as not recorded.
func (r *Replayer) Choose(c Choice) int {
	r.key = c.AppendKey(r.key[:0])
	if found := r.recorded[string(r.key)]; found != nil {
		found.queried = true
		if found.answer >= 0 && found.answer < c.Alternatives {
			return found.answer
		}
		found.outOfRange = true
	}
	if r.fallback == nil {
		return 0
	}
	return r.fallback.Choose(c)
}

// NeverAsked returns, sorted, the recorded keys that the run never asked for: the program does not make those choices
// now.
func (r *Replayer) NeverAsked() []string {
	return r.keys(func(found *recorded) bool { return !found.queried })
}

// OutOfRange returns, sorted, the recorded keys whose answer was not among the alternatives of the question.
func (r *Replayer) OutOfRange() []string {
	return r.keys(func(found *recorded) bool { return found.outOfRange })
}

func (r *Replayer) keys(wanted func(*recorded) bool) []string {
	var keys []string
	for key, found := range r.recorded {
		if wanted(found) {
			keys = append(keys, key)
		}
	}
	slices.Sort(keys)
	return keys
}
