package choice

import "maps"

// Recorder passes choices on to another Chooser, and keeps the answers that are not 0, the default. A Picker decides
// which task runs next. Its decisions are kept as ranks: the priorities that reproduce its order of tasks.
type Recorder struct {
	next    Chooser
	answers map[string]int
	count   uint64
}

// NewRecorder returns a recorder of the answers of next.
func NewRecorder(next Chooser) *Recorder {
	return &Recorder{next: next, answers: make(map[string]int)}
}

// Choose asks the wrapped chooser.
func (r *Recorder) Choose(c Choice) int {
	answer := r.next.Choose(c)
	r.count++
	if answer != 0 {
		r.answers[c.Key()] = answer
	}
	return answer
}

// Picker returns the wrapped chooser's Picker, wrapped so that its decisions are recorded.
func (r *Recorder) Picker() Picker {
	if picker := PickerOf(r.next); picker != nil {
		return recordedPicks{r, picker}
	}
	return nil
}

// Answers returns a copy of the non-zero answers by key.
func (r *Recorder) Answers() map[string]int { return maps.Clone(r.answers) }

// Asked returns the number of questions asked so far.
func (r *Recorder) Asked() uint64 { return r.count }

// recordedPicks is a Picker that passes its decisions to a Recorder.
type recordedPicks struct {
	recorder *Recorder
	Picker
}

// Next asks the wrapped Picker.
func (p recordedPicks) Next(ready []Ready, touched Touched) int {
	p.recorder.count++
	return p.Picker.Next(ready, touched)
}

// Ranked records the rank of a task as the answer to a choice of the kind Pick, so that a replay gives the task the
// same rank.
func (p recordedPicks) Ranked(task Ready, rank int) {
	p.recorder.answers[Choice{Kind: Pick, Stream: task.Stream, N: task.N}.Key()] = rank
}
