package sim

import (
	"maps"
	"slices"

	"github.com/windtunnel/windtunnel/sim/choice"
)

// Rare branches are like FoundationDB's BUGGIFY: points where the program itself makes a run harder, by doing something
// legal that it seldom does. For example, a queue of 16 items fills up in every run, whereas a queue of 4,096 never
// does.
//
// A point is drawn once per run, not at every visit: a bug that needs a small queue needs it to be small all the time.
// As in swarm testing, every second run takes no rare branches, so that bugs that small queues would prevent can be
// found too.

// rareOneIn says that, in a run that takes rare branches, one in this many points is taken.
const rareOneIn = 4

// rareState holds what a run has drawn about rare branches.
type rareState struct {
	drawn   bool            // the value of enabled has been drawn
	enabled bool            // the run takes rare branches
	answers map[string]bool // for each point that was queried, whether it is taken
}

// rare implements core.Env.Rare for all nodes.
func (w *World) rare(point string) bool {
	taken, known := w.rareState.answers[point]
	if known {
		return taken
	}
	if w.rareState.answers == nil {
		w.rareState.answers = make(map[string]bool)
	}
	taken = w.config.Rare != "" && w.drawRare(point)
	w.rareState.answers[point] = taken
	return taken
}

// drawRare draws a point, unless the run takes no rare branches.
func (w *World) drawRare(point string) bool {
	if !w.rareState.drawn {
		w.rareState.drawn = true
		w.rareState.enabled = w.chooseRare("", 1, 1, "rare branches are taken in this run")
	}
	return w.rareState.enabled && w.chooseRare(" "+point, rareOneIn-1, 1, "takes the rare branch "+point)
}

// chooseRare makes a yes-or-no choice with the weights no and yes. what is a part of the choice's key, and text
// describes the choice in reports.
func (w *World) chooseRare(what string, no, yes uint32, text string) bool {
	s := w.stream(choice.Config, "rare "+w.config.Rare+what)
	answer := w.choose(s, 2, []uint32{no, yes})
	if w.Keeping() { // The run keeps its trace, which needs the description.
		w.describeChoice(s, answer, w.now, w.lane.Name(), text)
	}
	return answer == 1
}

// RareBranch is a point at which nodes may take a rare branch, and whether they did in a run.
type RareBranch struct {
	Point string
	Taken bool
}

// RareBranches returns the points that nodes have queried (core.Env.Rare), sorted by name.
func (w *World) RareBranches() []RareBranch {
	var branches []RareBranch
	for _, point := range slices.Sorted(maps.Keys(w.rareState.answers)) {
		branches = append(branches, RareBranch{point, w.rareState.answers[point]})
	}
	return branches
}
