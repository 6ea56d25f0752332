package timeline

import (
	"cmp"
	"slices"
	"sort"
	"strings"

	"github.com/windtunnel/windtunnel/internal/base/eventtext"
	"github.com/windtunnel/windtunnel/sim/trace"
)

// row is an event, or one or more choices with the same description. An event's Lane is the node or task on whose line
// of the timeline it is drawn.
type row struct {
	trace.Event
	choices []trace.Choice
}

// kindChoice is the kind of a row with choices. It is the first number that no kind of event has.
const kindChoice = trace.KindCount

func (r row) kindName() string {
	if r.Kind == kindChoice {
		return "choice"
	}
	return r.Kind.String()
}

// newRows inserts the choices between the events, each where it took effect. It omits choices whose time was after the
// end of the run.
func newRows(events []trace.Event, choices []trace.Choice) []row {
	lanesWithEvents := map[string]bool{}
	for _, e := range events {
		lanesWithEvents[e.Lane] = true
	}
	rows := make([]row, 0, len(events)+len(choices))
	for number, worldEvents := range worldsOf(events) {
		placed := placeChoices(worldEvents, number, choices)
		for i := range len(worldEvents) + 1 {
			for len(placed) > 0 && placed[0].at == i {
				r := choiceRow(worldEvents, placed[0])
				if !lanesWithEvents[r.Lane] { // The choice belongs to the whole run, or to its nemesis.
					r.Lane, r.Text = "world", r.Lane+": "+r.Text
				}
				rows = append(rows, r)
				placed = placed[1:]
			}
			if i < len(worldEvents) {
				rows = append(rows, row{Event: worldEvents[i]})
			}
		}
	}
	return rows
}

// worldsOf splits a run's events by World. Each World numbers its events from the start.
func worldsOf(events []trace.Event) [][]trace.Event {
	var worlds [][]trace.Event
	first, last := 0, uint64(0)
	for i, e := range events {
		if e.ID == 0 {
			continue
		}
		if e.ID <= last {
			worlds = append(worlds, events[first:i])
			first = i
		}
		last = e.ID
	}
	return append(worlds, events[first:])
}

// placed holds choices that are drawn before event number at.
type placed struct {
	at      int
	choices []trace.Choice
}

// placeChoices finds the places of one World's choices: after the event in which they were asked for, and not
// before their time.
func placeChoices(events []trace.Event, world int, choices []trace.Choice) []placed {
	numbered := make([]uint64, len(events)) // for each event, the highest ID up to it
	last := uint64(0)
	for i, e := range events {
		last = max(last, e.ID)
		numbered[i] = last
	}
	var all []placed
	for _, c := range choices {
		if c.World != world {
			continue
		}
		begun := sort.Search(len(events), func(i int) bool { return events[i].At >= c.At })
		if begun == len(events) {
			continue
		}
		question := sort.Search(len(events), func(i int) bool { return numbered[i] > c.Event })
		all = append(all, placed{max(begun, question), []trace.Choice{c}})
	}
	slices.SortStableFunc(all, func(a, b placed) int {
		return cmp.Or(cmp.Compare(a.at, b.at), strings.Compare(a.choices[0].Lane, b.choices[0].Lane),
			strings.Compare(a.choices[0].Text, b.choices[0].Text))
	})
	return mergeAlike(all)
}

// mergeAlike joins neighbours with the same description.
func mergeAlike(all []placed) []placed {
	var joined []placed
	for _, p := range all {
		if n := len(joined); n > 0 && joined[n-1].at == p.at && joined[n-1].choices[0].Alike(p.choices[0]) {
			joined[n-1].choices = append(joined[n-1].choices, p.choices...)
		} else {
			joined = append(joined, p)
		}
	}
	return joined
}

// choiceRow returns the row for choices. A choice about a link is drawn on the lane of its sender.
func choiceRow(events []trace.Event, p placed) row {
	c := p.choices[0]
	e := trace.Event{Step: c.Step, At: c.At, Lane: c.Lane, Kind: kindChoice, Cause: c.Event, Text: c.Text}
	if p.at > 0 {
		before := events[p.at-1]
		e.At, e.Step = max(e.At, before.At), max(e.Step, before.Step)
	}
	if from, _, onLink := eventtext.ParseLink(c.Lane); onLink {
		e.Lane, e.Text = from, c.Lane+" "+c.Text
	}
	return row{e, p.choices}
}

// isChoiceOfKind reports whether the row is a choice of one of these kinds.
func (r row) isChoiceOfKind(kinds ...string) bool {
	if r.Kind != kindChoice {
		return false
	}
	kind, _, _ := strings.Cut(r.choices[0].Key, " ")
	return slices.Contains(kinds, kind)
}
