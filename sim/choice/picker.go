package choice

// Picker decides which of several ready tasks runs next, at the moment when one has to run. Without a Picker, each
// ready task draws a rank, and the lowest rank runs first. A Chooser with a Picker is not asked for ranks.
type Picker interface {
	// Next returns the index of the task that runs next. ready holds at least one task, in order of arrival, and
	// belongs to the caller. touched is the set of shared resources that tasks have accessed since the previous call.
	Next(ready []Ready, touched Touched) int
}

// Ready is a task that could run next.
type Ready struct {
	Stream  *Stream // the task's stream of kind Pick
	N       uint64  // the index, in Stream, of the choice that would draw the task's rank without a Picker
	Arrival uint64  // numbers the tasks of a run in the order in which they became ready
}

// Touched is a set of resources that tasks share, such as locks, hashed to 64 bits. Steps that touched disjoint sets
// could have run in the opposite order.
type Touched uint64

// Everything is for effects that any step may observe. It conflicts with every set, even the empty set; see Meets.
const Everything Touched = 1<<64 - 1

// Meets reports whether the order of two steps that touched these sets may matter.
func (t Touched) Meets(other Touched) bool {
	return t&other != 0 || t == Everything || other == Everything
}

// Picking is a Chooser that may have a Picker.
type Picking interface {
	Chooser
	// Picker returns the Picker, or nil if the tasks' ranks decide their order.
	Picker() Picker
}

// PickerOf returns a chooser's Picker, or nil.
func PickerOf(chooser Chooser) Picker {
	if picking, ok := chooser.(Picking); ok {
		return picking.Picker()
	}
	return nil
}

// Ranker is a Picker that is notified of ranks which reproduce its order in a replay without a Picker. These are the
// smallest ranks under which the task with the lowest (rank, arrival) always runs next.
type Ranker interface {
	Picker
	// Ranked is called once for every ready task whose rank is not 0, when it runs or can no longer run.
	Ranked(task Ready, rank int)
}
