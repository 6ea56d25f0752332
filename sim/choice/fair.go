package choice

// Patience is the number of decisions for which a strategy that could starve tasks may pass over the task
// that has waited longest.
const Patience = 1000

// fair ensures that every ready task eventually runs, so that a task that polls for the end of another one
// does not keep it from running. Once the same task has been the longest-waiting one for Patience decisions,
// all tasks that are ready at that moment run first come, first served, whatever the strategy picks.
type fair struct {
	next    Picker
	oldest  Ready
	waiting int
	serving uint64 // tasks up to this arrival number run first come, first served
}

func (f *fair) Next(ready []Ready, touched Touched) int {
	at := f.next.Next(ready, touched)
	oldest := ready[0]
	switch {
	case oldest.Arrival <= f.serving:
		return 0
	case f.oldest.Stream != oldest.Stream || f.oldest.N != oldest.N:
		f.oldest, f.waiting = oldest, 0
	}
	f.waiting++
	if f.waiting > Patience {
		f.serving = ready[len(ready)-1].Arrival
		return 0
	}
	return at
}
