package orders

import (
	"fmt"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/sim/choice"
)

// An order is one interleaving of the database statements of concurrent requests. A failure file stores it as choices:
// a choice that turns the ordering on, a choice that makes each request's reading of the clock a step too, and a choice
// for each preemption and deferred commit. The last two kinds are named after their statements, so they still apply
// after an edit adds statements for other tables to a request.

// enabling returns the choice that says whether a run is ordered. Its value is the version of this encoding.
func enabling() choice.Choice {
	return choice.Choice{Kind: choice.Config, Stream: choice.NewStream(choice.Config, "order"), Alternatives: 2}
}

// clock returns the choice that says whether a request's reading of the clock is a step of the order. Such a step has
// the label ClockLabel.
func clock() choice.Choice {
	return choice.Choice{Kind: choice.Config, Stream: choice.NewStream(choice.Config, "order/clock"), Alternatives: 2}
}

// IsOrder reports whether the choices of a run describe an order.
func IsOrder(choices map[string]int) bool { return choices[enabling().Key()] != 0 }

// SerialChoices returns the choices of the order in which each request ends before the next one begins.
func SerialChoices() map[string]int { return choicesOf(nil) }

// questions creates the choices of one order. It counts them by label, to give each a unique key.
type questions map[string]uint64

// after returns the choice that decides which request takes the step after the given steps. Its value is the request's
// number from 1, or 0 for no preemption.
func (q questions) after(steps []Step) choice.Choice {
	label, weights := "order/first", []uint32{12, 1, 1, 1, 1}
	if n := len(steps); n > 0 {
		label = fmt.Sprintf("order/request %d (%s)", steps[n-1].Request+1, steps[n-1].Label)
	}
	q[label]++
	return choice.Choice{
		Kind: choice.Config, Stream: choice.NewStream(choice.Config, label), N: q[label] - 1,
		Alternatives: len(weights), Weights: weights,
	}
}

// deferral returns the choice that says whether the commit of a statement is deferred.
func (q questions) deferral(statement string) choice.Choice {
	label := fmt.Sprintf("order/deferred commit (%s)", statement)
	q[label]++
	return choice.Choice{
		Kind: choice.Config, Stream: choice.NewStream(choice.Config, label), N: q[label] - 1, Alternatives: 2,
	}
}

// choicesOf returns the choices that reproduce the order with the given steps.
func choicesOf(steps []Step) map[string]int {
	choices, asked := map[string]int{enabling().Key(): 1}, questions{}
	for i, step := range steps {
		if question := asked.after(steps[:i]); step.Request != pickSerially(steps[:i], step.Enabled) {
			choices[question.Key()] = step.Request + 1
		}
		if step.Label == ClockLabel {
			choices[clock().Key()] = 1
		}
		if step.Commit == Deferred {
			choices[asked.deferral(step.Label).Key()] = 1
		}
	}
	return choices
}

// Replay returns a Director (which decides the orders that a cluster runs) for the order that a chooser has recorded.
// It returns nil if the chooser has no recorded order, as in a random run.
func Replay(chooser choice.Chooser) Director {
	if schedule, _, _ := choice.ScheduleOf(chooser); !IsOrder(schedule.Answers) || chooser.Choose(enabling()) == 0 {
		return nil
	}
	return replay{chooser, questions{}, chooser.Choose(clock()) != 0}
}

// replay is a Director that follows recorded choices.
type replay struct {
	chooser choice.Chooser
	asked   questions
	clock   bool // whether readings of the clock are steps of the order
}

func (replay) Started()                       {}
func (replay) Judge(Trace, control.Judgement) {}

func (r replay) OrdersClock() bool { return r.clock }

func (r replay) Defers(label string) bool { return r.chooser.Choose(r.asked.deferral(label)) != 0 }

func (r replay) Next(time.Duration) (Picker, bool) {
	clear(r.asked)
	return func(steps []Step, enabled []int) int {
		if request := r.chooser.Choose(r.asked.after(steps)) - 1; slices.Contains(enabled, request) {
			return request
		}
		return pickSerially(steps, enabled)
	}, true
}
