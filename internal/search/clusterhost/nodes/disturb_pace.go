package nodes

import (
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/sim/choice"
)

// A pace spreads the faults of a built-in workload of sim/cluster evenly over its length. Time is divided into slots,
// each with at most one fault of a kind. Without a pace, each slot is twice as long as the slot before, which would put
// most faults into the first second, when the servers have no state yet. The zero value is for all other tests, whose
// length is unknown.
//
// The drawn length changes only the probabilities of the slot sizes, not what a recorded choice means. So shrinking can
// shorten a run without moving its faults.
type pace struct {
	length time.Duration // how long the clients run and faults are injected
	slot   time.Duration // the length of a slot, for each kind of fault
	gap    time.Duration // the mean time between two faults of any kind
	// focus selects the node that gets most faults and actions, or is 0. An action is an operation that the test has
	// registered, such as taking a snapshot, and that is injected like a fault. Many bugs need several faults on one
	// node, such as a shutdown during a snapshot on a slow disk, while the other nodes continue to serve.
	focus int
}

const (
	// The labels of the choices that define a pace.
	lengthLabel = "workload/length"
	slotLabel   = "workload/slot"
	focusLabel  = "workload/focus"

	// Each slot size is half the previous size. The last is control.Beat, the period of clients' requests.
	slotSizes = 6
	minGap    = 500 * time.Millisecond
	maxGap    = 4 * time.Second
	offsets   = 16 // A fault begins up to this many ms after a control.Beat, while requests are in flight.

	spreadEvery = 4 // With a focus, one episode in this many may still hit any node.
)

// drawLength draws the duration of a workload, for control.DrawLength. The candidates double from r.Min to r.Max. Their
// weights make a search spend about equal virtual time on each candidate, and twice as much on the longest. A run that
// interrupts a program's first start always draws the shortest.
func (in *injector) drawLength(r control.Request, interruptsStart bool) time.Duration {
	weights := []uint32{1}
	for r.Min > 0 && r.Min<<(len(weights)-1) < r.Max && !interruptsStart {
		weights = slices.Insert(weights, 0, 1<<(len(weights)-1))
	}
	in.pace = pace{length: min(r.Min<<in.choices.weighted(choice.Config, lengthLabel, weights), r.Max)}
	// Run.Short is nil if the workload must not end early. It then lasts r.Max, but keeps the drawn pace, so that the
	// faults are the same as in a short run.
	if in.run.Short == nil {
		return r.Max
	}
	in.run.noteShortWorkload(false)
	return in.pace.length
}

// noteShortWorkload records in Run.Short whether a workload has ended before its maximum duration and has passed.
func (r *Run) noteShortWorkload(hasPassed bool) {
	if r.Short != nil {
		*r.Short = hasPassed
	}
}

// drawPace completes the pace for the kinds of episodes that a run has.
func (in *injector) drawPace(kinds []string) {
	if p := &in.pace; p.length > 0 && len(kinds) > 0 {
		faults := max(len(slices.DeleteFunc(slices.Clone(kinds), isAction)), 1)
		p.slot = slotSize(in.choices.weighted(choice.Config, slotLabel, slotWeights(p.length, faults)))
		p.gap = gapOf(p.slot, faults)
		if in.choices.choose(choice.Config, focusLabel, 2) == 1 {
			p.focus = 1 + in.choices.choose(choice.Config, focusLabel+" node", placeCount)
		}
	}
}

// focusNode returns the node that the pace selects, or nil.
func (in *injector) focusNode() *node {
	if in.pace.focus > 0 {
		if targets := in.targets(); len(targets) > 0 {
			return targets[in.pace.focus%len(targets)]
		}
	}
	return nil
}

// slotOf returns the slot length of a kind, or 0 without a pace. Actions are more frequent than faults: they leave the
// servers running, and most of their bugs need a fault at the same time.
func (p pace) slotOf(kind string) time.Duration {
	if isAction(kind) {
		return min(p.slot, max(p.slot/4, 2*control.Beat))
	}
	return p.slot
}

// slotSize converts a choice, from 0 to slotSizes-1, to the length of a slot.
func slotSize(answer int) time.Duration { return control.Beat << (slotSizes - 1 - answer) }

// gapOf returns the mean time between two faults. On average, every second slot of a kind has a fault.
func gapOf(slot time.Duration, kinds int) time.Duration { return 2 * slot / time.Duration(kinds) }

// slotWeights returns the weights of the slot sizes. It allows the sizes that give a run at least two faults, and leave
// the servers some time between them.
func slotWeights(length time.Duration, kinds int) []uint32 {
	weights := make([]uint32, slotSizes)
	for answer := range weights {
		gap := gapOf(slotSize(answer), kinds)
		isLast := answer == slotSizes-1 || gap < 2*minGap
		if isLast || gap <= min(maxGap, length/2) {
			weights[answer] = 1
		}
		if isLast {
			break
		}
	}
	return weights
}

// episodeWeights returns the weights of the lengths of episodes. Frequent faults are mostly short, because a cluster
// that is down all the time shows nothing. It returns nil if all lengths are equally likely.
func (p pace) episodeWeights() (weights []uint32) {
	for length := 0; length < episodeLengths && p.slot > 0; length++ {
		weights = append(weights, 1)
		if shortestEpisode<<length <= 2*p.gap {
			weights[length] = 3
		}
	}
	return weights
}
