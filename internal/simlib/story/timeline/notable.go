package timeline

import (
	"slices"

	"github.com/windtunnel/windtunnel/internal/simlib/story/internal/race"
	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/trace"
)

// mark says why an event is highlighted, or is not folded (collapsed) on the page.
type mark uint8

const (
	notable         mark = 1 << iota // not folded
	inCausalPast                     // the event is in the failure's causal past
	relevantChoice                   // a choice that shrinking has kept, or that the failure file contains
	partOfRace                       // one of the few events that explain the failure; shown when the page opens
	firstDifference                  // the first difference from the closest run that passes
)

// Limits for events that are notable for other reasons than their kind.
const (
	nearEnd    = 15  // the number of events before the failure that are notable
	nearCause  = 40  // the number of events in the failure's causal past that are notable
	rareTimes  = 4   // maximum frequency of a noted or logged text that counts as rare
	fewChoices = 300 // with more choices than this, a single choice explains little
	maxInSteps = 6   // how many events after each step in the failure's causal past are examined
)

// marks returns the marks of each event of a scene. kept has the choices that shrinking has left or, if the run was not
// shrunk, the choices in the failure file.
func (s *scene) marks(kept explore.Choices) []mark {
	marks := make([]mark, len(s.events))
	counts := s.textCounts()
	count := 0
	for i, e := range s.events {
		switch e.Kind {
		case trace.Fail, trace.Fault, trace.Clock, trace.Drop:
			marks[i] |= notable
		case trace.Node:
			if e.At > 0 {
				marks[i] |= notable
			}
		case trace.Note, trace.Log, trace.World:
			if counts[race.WithoutNumbers(e.Text)] <= rareTimes {
				marks[i] |= notable
			}
		case kindChoice:
			if slices.ContainsFunc(e.choices, func(c trace.Choice) bool { return kept[c.Key] == c.Answer }) {
				marks[i] |= relevantChoice
				count++
			}
		}
	}
	if count <= fewChoices {
		for i := range marks {
			if marks[i]&relevantChoice != 0 {
				marks[i] |= notable
			}
		}
	}
	s.markCausalPast(marks)
	return marks
}

// markCausalPast marks the chain of causes that leads to the failure. It also makes these events notable: the last
// events before the failure, the nearest causes, what happened in their steps, and the choices that affected them.
func (s *scene) markCausalPast(marks []mark) {
	if s.failed == none {
		return
	}
	for i, left := s.failed, nearEnd; i >= 0 && left > 0; i-- {
		if kind := s.events[i].Kind; kind != trace.Step && kind != kindChoice {
			marks[i] |= notable
			left--
		}
	}
	near := map[int]bool{}
	followed, child := 0, none
	for i := s.failed; i != none; i = s.cause[i] {
		marks[i] |= inCausalPast
		if s.isIdleStep(i, child) {
			child = i
			continue
		}
		child = i
		followed++
		if followed > nearCause {
			continue
		}
		marks[i] |= notable
		near[i] = true
		for j, left := i+1, maxInSteps; j < len(s.events) && left > 0; j, left = j+1, left-1 {
			if s.events[i].Kind != trace.Step || s.events[j].Step != s.events[i].Step {
				break
			}
			if kind := s.events[j].Kind; kind != trace.Step && kind != kindChoice && s.cause[j] == i {
				marks[j] |= notable
			}
		}
	}
	for _, pair := range s.choiceEffects { // each pair has a choice, and the event that it affected
		// Most choices of the next task ("pick") and of delays are non-default, so they are not notable.
		if near[pair[1]] && !s.events[pair[0]].isChoiceOfKind("pick", "delay") {
			marks[pair[0]] |= notable
		}
	}
}

// isIdleStep reports whether event i is a step that did nothing, and nothing else happened until child, the next step
// of the same task.
func (s *scene) isIdleStep(i, child int) bool {
	if child == none || s.events[i].Kind != trace.Step || s.events[child].Kind != trace.Step {
		return false
	}
	next := i + 1
	for s.events[next].ID == 0 { // child has an ID, so this ends
		next++
	}
	return next == child && s.laneOf[i] == s.laneOf[child] && s.events[i].At == s.events[child].At
}

// textCounts counts how often each text was noted, logged or reported by the World. Texts that differ only in
// numbers, or in names with numbers, are counted together.
func (s *scene) textCounts() map[string]int {
	times := map[string]int{}
	for _, e := range s.events {
		if e.Kind == trace.Note || e.Kind == trace.Log || e.Kind == trace.World {
			times[race.WithoutNumbers(e.Text)]++
		}
	}
	return times
}

// minRace is the least number of rows for which the page opens on the race, the few events that package race selects as
// the cause of the failure. Fewer rows show too little.
const minRace = 2

// markRace marks the rows of a race, and returns the row at which the failure shows, or none if the page has no view of
// the race. rows begins with the rows that the page omits; marks has no elements for those rows.
func markRace(r race.Race, rows []row, marks []mark) (anchor int) {
	omitted, event := len(rows)-len(marks), 0
	anchor = none
	var chosen []int
	for i, e := range rows {
		var inRace bool
		if e.Kind == kindChoice {
			inRace = slices.ContainsFunc(r.Choices, func(c trace.Choice) bool { return slices.Contains(e.choices, c) })
		} else {
			_, inRace = slices.BinarySearch(r.Events, event)
			if inRace && event == r.Anchor {
				anchor = i - omitted
			}
			if event == r.Differs && i >= omitted {
				marks[i-omitted] |= firstDifference
			}
			event++
		}
		if inRace && i >= omitted {
			chosen = append(chosen, i-omitted)
		}
	}
	if anchor < 0 || len(chosen) < minRace {
		return none
	}
	for _, i := range chosen {
		marks[i] |= partOfRace | notable
	}
	return anchor
}
