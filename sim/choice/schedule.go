package choice

// Schedule determines the answer to each Choice, or question, of a run in another process, where no Chooser can be
// asked.
type Schedule struct {
	Answers map[string]int // by key
	Seed    uint64         // seeds random answers to all other questions; if 0, they get the default answer
}

// Scheduled is a Chooser that may have a Schedule.
type Scheduled interface {
	Chooser
	// Schedule returns the schedule, and false if only the Chooser itself can give the answers.
	Schedule() (Schedule, bool)
	// Answered reports a question that the other process answered with something other than the default.
	Answered(c Choice, answer int)
}

// ScheduleOf returns a chooser's schedule, and a function that reports the answers of the run to the chooser. It
// returns false if the chooser has no schedule.
func ScheduleOf(chooser Chooser) (s Schedule, report func(c Choice, answer int), ok bool) {
	scheduled, ok := chooser.(Scheduled)
	if !ok {
		return Schedule{}, nil, false
	}
	s, ok = scheduled.Schedule()
	return s, scheduled.Answered, ok
}

// Schedule returns a schedule with only a seed.
func (s Seeded) Schedule() (Schedule, bool) { return Schedule{Seed: s.seed | 1}, true }

// Answered does nothing.
func (s Seeded) Answered(Choice, int) {}

// Schedule returns the recorded answers, with the schedule of the chooser that answers the other questions.
func (r *Replayer) Schedule() (Schedule, bool) {
	s := Schedule{}
	if r.fallback != nil {
		var ok bool
		if s, _, ok = ScheduleOf(r.fallback); !ok || s.Answers != nil {
			return Schedule{}, false
		}
	}
	s.Answers = make(map[string]int, len(r.recorded))
	for key, found := range r.recorded {
		s.Answers[key] = found.answer
	}
	return s, true
}

// Answered notes that a recorded answer was asked for.
func (r *Replayer) Answered(c Choice, answer int) {
	if found := r.recorded[c.Key()]; found != nil && found.answer == answer {
		found.queried = true
	}
}

// Schedule returns the schedule of the wrapped chooser.
func (r *Recorder) Schedule() (Schedule, bool) {
	s, _, ok := ScheduleOf(r.next)
	return s, ok
}

// Answered records the answer.
func (r *Recorder) Answered(c Choice, answer int) {
	r.count++
	r.answers[c.Key()] = answer
	if next, ok := r.next.(Scheduled); ok { // Using ScheduleOf here would copy all answers in every call.
		next.Answered(c, answer)
	}
}
