// Package steps has choosers that follow the steps of the run for which they choose.
//
//	Switch  asks one chooser until a number of steps is done, and another one from there
//	Record  records the answers of a chooser, and notifies it of steps if it follows them
//
// A chooser that is not notified of steps (choice.Follower.StepDone) never switches.
package steps

import "github.com/windtunnel/windtunnel/sim/choice"

// Switch is a chooser that asks one chooser for a number of steps, and then a second one. Questions before the first
// step count as part of the first step.
type Switch struct {
	first, second choice.Chooser
	until, done   uint64           // the number of steps after which it switches, and the steps so far
	schedule      *choice.Schedule // the current chooser's schedule; nil until it is asked for
}

var (
	_ choice.Follower  = (*Switch)(nil)
	_ choice.Scheduled = (*Switch)(nil)
)

// NewSwitch returns a chooser that switches from first to second after the given number of steps.
func NewSwitch(first choice.Chooser, until uint64, second choice.Chooser) *Switch {
	return &Switch{first: first, until: until, second: second}
}

// StepDone implements choice.Follower.
func (s *Switch) StepDone() {
	s.done++
	if s.done == s.until {
		s.schedule = nil
	}
}

// Choose implements choice.Chooser.
func (s *Switch) Choose(c choice.Choice) int { return s.current().Choose(c) }

// Schedule implements choice.Scheduled, with the schedule of the current chooser. A cluster calls it in each step, so
// the result is cached, and callers must not change its answers.
func (s *Switch) Schedule() (choice.Schedule, bool) {
	if s.schedule == nil {
		schedule, _, ok := choice.ScheduleOf(s.current())
		if !ok {
			return schedule, false
		}
		s.schedule = &schedule
	}
	return *s.schedule, true
}

// Answered implements choice.Scheduled. Nobody reads the answers of a run that switches.
func (s *Switch) Answered(choice.Choice, int) {}

func (s *Switch) current() choice.Chooser {
	if s.done < s.until {
		return s.first
	}
	return s.second
}

// recordedFollower records the answers of a Follower, and notifies it of steps.
type recordedFollower struct {
	*choice.Recorder
	follower choice.Follower
}

// StepDone implements choice.Follower.
func (r recordedFollower) StepDone() { r.follower.StepDone() }

// Record returns a chooser that records the answers of the given chooser. The result is a choice.Follower if the given
// chooser is.
func Record(chooser choice.Chooser) (choice.Chooser, *choice.Recorder) {
	recorder := choice.NewRecorder(chooser)
	if follower, ok := chooser.(choice.Follower); ok {
		return recordedFollower{recorder, follower}, recorder
	}
	return recorder, recorder
}
