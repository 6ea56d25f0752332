package narrative

import (
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/windtunnel/windtunnel/internal/findings"
	"github.com/windtunnel/windtunnel/internal/gotest"
	"github.com/windtunnel/windtunnel/internal/gotest/verdict"
	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/overlay"
)

// Step is a line of "what happens" in a report.
type Step struct {
	Goroutine string
	gotest.Place
	Notes []string // the function of the line, and what happens there: "woken by worker"
}

// storyteller turns the chosen events of a failing run, and of a passing one, into steps.
type storyteller struct {
	narrator
	names  map[uint32]string
	source gotest.Source
}

// failingSteps returns the steps that lead to a failure. passing may be nil.
func (t storyteller) failingSteps(l, passing *timeline, races []race, f *explore.Failure) []Step {
	goroutine, end := l.failure(f)
	s := newSelection(l, end)
	viewOf := func(r race) view {
		if r.with.timeline == l {
			return r.with
		}
		return r.without
	}
	races = slices.DeleteFunc(slices.Clone(races), func(r race) bool { return viewOf(r).timeline == nil })
	first := end
	for _, r := range races {
		s.addRace(r, viewOf(r))
		first = min(first, viewOf(r).at)
	}
	var symptom verdict.Symptom
	if f != nil {
		symptom = verdict.SymptomOf(f)
	}
	stuckBefore := 0
	if goroutine != 0 {
		s.addEnding(goroutine, maxEnding)
	} else {
		stuckBefore = end
		if symptom == verdict.OutOfSteps { // Goroutines that still wake up near its end only poll.
			stuckBefore -= end / 4
		}
		s.addWaits(passing, stuckBefore)
	}
	if passing != nil {
		s.addNew(first, passing)
	}
	for _, r := range races {
		s.addCauses(r)
		s.addContext(r, viewOf(r))
	}
	if len(races) > 0 && len(races[0].rivals) == 0 {
		s.fill(first, 1)
	}
	if goroutine == 0 && symptom != verdict.Deadlock && symptom != verdict.Leak {
		s.fill(end-1, -1)
	}
	steps := t.steps(s, stuckBefore)
	if goroutine == 0 {
		return steps
	}
	last := Step{Goroutine: t.names[goroutine], Place: t.placeOf(f)}
	if n := len(steps) - 1; n >= 0 && steps[n].Goroutine == last.Goroutine && steps[n].Place == last.Place {
		steps, last = steps[:n], steps[n]
	}
	last.Notes = append(last.Notes, "FAILS")
	return append(steps, last)
}

// passingSteps returns the racing operations in the order in which the test passes.
func (t storyteller) passingSteps(l *timeline, races []race) []Step {
	s := newSelection(l, len(l.events))
	for _, r := range races {
		for _, v := range []view{r.with, r.without} {
			if v.timeline == l {
				s.addRace(r, v)
				s.add(maxSteps, s.around(r.goroutine, v.at, 1, maxAfter-1)...)
				if v == r.with && len(r.rivals) == 0 {
					s.fill(v.at, 1)
				}
			}
		}
	}
	if len(s.chosen) < 2 {
		return nil
	}
	return t.steps(s, 0)
}

// failure returns the goroutine that fails, and the number of events before that. The goroutine is 0 if the failure is
// not in a single goroutine, or if that is not known.
func (l *timeline) failure(f *explore.Failure) (goroutine uint32, end int) {
	end = len(l.events)
	if f == nil || f.Invariant || l.running == 0 {
		return 0, end
	}
	switch verdict.SymptomOf(f) {
	case "", verdict.LostSlot:
		if l.failed != 0 {
			return l.failed, l.failedAt
		}
	case verdict.Panics, verdict.FatalError, verdict.Exits:
		for i := end - 1; i >= 0; i-- { // The deferred calls of a panic follow from it.
			if e := l.events[i]; e.goroutine == l.running {
				if !e.panicking {
					break
				}
				end = i
			}
		}
		return l.running, end
	}
	return 0, end
}

// placeOf returns the line of a failure, if its key has one.
func (t storyteller) placeOf(f *explore.Failure) gotest.Place {
	file, number, _ := findings.Position(f)
	place := gotest.Place{File: file}
	place.Line, _ = strconv.Atoi(number) // 0 without a position
	for _, folder := range []string{t.Package.Module, t.Package.ModuleCache, ""} {
		if place.Text == "" && file != "" {
			at := overlay.Frame{File: filepath.Join(folder, file), Line: place.Line}
			place.Text = t.Package.Place(t.source, "", at).Text
		}
	}
	return place
}

// steps describes the chosen events. Waits that begin before stuckBefore and never end belong to the failure.
func (t storyteller) steps(s *selection, stuckBefore int) []Step {
	var steps []Step
	replaceable := false
	for _, i := range s.indexes() {
		e := s.events[i]
		if e.phase == performed && s.repeatsDelay(i) && t.delayedAfter(s.stacks[e.stack]) {
			continue // The operation has preceded its delay.
		}
		step := Step{t.names[e.goroutine], t.placeOfEvent(e), t.notes(s, i, i < stuckBefore)}
		// A line with several operations, or with a wait, is shown once.
		if n := len(steps) - 1; replaceable && steps[n].Goroutine == step.Goroutine && steps[n].Place == step.Place {
			steps = steps[:n]
		}
		if s.causes[i] && e.origin != Test {
			caller := t.Package.Place(t.source, "", e.inTest)
			steps = append(steps, Step{step.Goroutine, caller, []string{"in the test", "leads to the next line"}})
		}
		steps, replaceable = append(steps, step), e.phase == performed && !s.rivals[i]
	}
	return steps
}

// notes says where an event is, and what happens in it. stuck says that a wait that never ends is worth a note.
func (t storyteller) notes(s *selection, at int, stuck bool) (notes []string) {
	e := s.events[at]
	if function := functionName(e.Function); !t.isObvious(function, t.names[e.goroutine]) {
		if e.caller.File != "" { // The function may be a mere accessor, or the program's own kind of lock.
			function += fmt.Sprintf(", from %s:%d", filepath.Base(e.caller.File), e.caller.Line)
		}
		notes = append(notes, "in "+function)
	}
	switch {
	case e.phase == resumed:
		notes = append(notes, t.wokenBy(e))
	case e.indirect:
		notes = append(notes, libraryOperation(e))
	}
	if s.rivals[at] {
		notes = append(notes, "OVERTAKES")
	}
	switch {
	case e.phase == delayed && e.point == 0:
		notes = append(notes, "started here, and DELAYED")
	case e.phase == delayed && t.delayedAfter(s.stacks[e.stack]):
		notes = append(notes, "DELAYED after it")
	case e.phase == delayed:
		notes = append(notes, "DELAYED before it")
	case stuck && s.waitsForever(at):
		notes = append(notes, "STILL WAITS at the end")
	case e.blocks:
		notes = append(notes, "waits")
	case e.closed:
		notes = append(notes, "the channel is closed")
	}
	return notes
}

// isObvious reports whether a step need not name its function, because that is the test, or the one after which its
// goroutine is named.
func (t storyteller) isObvious(function, goroutine string) bool {
	outer, _, _ := strings.Cut(function, ".func")
	name, _, _ := strings.Cut(withoutReceiverMarks(goroutine), "#")
	return function == "" || outer == t.Name || strings.HasSuffix("."+name, "."+function)
}

// libraryOperation says by which operation the library that a line calls synchronises.
func libraryOperation(e event) string {
	operation := "a channel operation"
	if e.primitive != "" {
		operation = withoutTypeArguments(e.primitive)
	}
	return operation + " below " + withoutTypeArguments(e.called)
}

func (t storyteller) wokenBy(e event) string {
	if name := t.names[e.waker]; name != "" {
		return "woken by " + name
	}
	if e.waker == 0 {
		return "woken by a timer"
	}
	return "woken"
}

// placeOfEvent returns the line of an event. For a select statement it is the chosen case, or lists all cases.
func (t storyteller) placeOfEvent(e event) gotest.Place {
	place := t.Package.Place(t.source, e.called, e.Frame)
	atCase := strings.HasPrefix(place.Text, "case ")
	if e.called != "" || !atCase && !strings.HasPrefix(place.Text, "select") {
		return place
	}
	cases := selectCases(e.File, e.Line)
	if atCase && !isPoll(cases) {
		return place
	}
	var texts []string
	for _, c := range cases {
		of := t.Package.Place(t.source, "", overlay.Frame{File: e.File, Line: c.line})
		if c.chosenBy(e) {
			return of
		}
		texts = append(texts, strings.TrimSuffix(strings.TrimPrefix(of.Text, "case "), ":"))
	}
	if len(texts) > 0 {
		place.Text = "select { " + strings.Join(texts, " | ") + " }"
	}
	return place
}
