package nodes

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
	"github.com/windtunnel/windtunnel/sim/choice"
)

// A node must know its holds before it reaches their places, so they are part of a run's choice.Schedule, as delays
// are. A random seed never draws a hold: the search adds it after it has seen the place. The chooser is asked about a
// hold when it begins, so a failure file has only the holds that began, under keys such as "fault hold/main.go:43 from
// main.go:60/pass 1700".

// A Place selects the points at which a goroutine can be held, by the two innermost lines of their stacks outside of
// the standard library. If the second element is the zero value, it stands for any caller.
type Place [2]Lines

// Lines is a range of lines in the source files that have a given name; see shm.PlaceFile.
type Lines struct {
	File        string
	First, Last int
}

const callerSeparator = " from "

// String returns "main.go:43 from main.go:60-72". Failure files and corpora have this text.
func (p Place) String() string {
	if p[1].File == "" {
		return p[0].String()
	}
	return p[0].String() + callerSeparator + p[1].String()
}

func (l Lines) String() string {
	if l.First == l.Last {
		return fmt.Sprintf("%s:%d", l.File, l.First)
	}
	return fmt.Sprintf("%s:%d-%d", l.File, l.First, l.Last)
}

// parsePlace is the inverse of Place.String.
func parsePlace(text string) (p Place, ok bool) {
	for i, part := range strings.SplitN(text, callerSeparator, len(p)) {
		colon := strings.LastIndexByte(part, ':')
		first, last, _ := strings.Cut(part[colon+1:], "-")
		p[i].File = part[:max(colon, 0)]
		p[i].First, _ = strconv.Atoi(first) // The comparison below finds all errors.
		p[i].Last, _ = strconv.Atoi(cmp.Or(last, first))
	}
	return p, p[0].File != "" && p.String() == text
}

// Has reports whether a line of source is one of the lines.
func (l Lines) Has(path string, line int) bool {
	return shm.PlaceFile(path) == l.File && l.First <= line && line <= l.Last
}

// WasHeld reports whether one of the faults of a run is a hold at the place.
func (p Place) WasHeld(faults []overlay.Fault) bool {
	return slices.ContainsFunc(faults, func(f overlay.Fault) bool {
		has := func(i int) bool {
			return p[i].File == "" || i < len(f.Stack) && p[i].Has(f.Stack[i].File, f.Stack[i].Line)
		}
		return f.Kind == HoldKind && has(0) && has(1)
	})
}

// A Hold stops a goroutine at a place, on whichever node comes there first, and may begin a fault there meanwhile.
type Hold struct {
	Place Place
	From  time.Duration // From is when the hold is armed, in whole ms after faults were first requested.
	Pass  int           // Pass is which pass through the place is held after that, from 1 to MaxPasses.
	// Kind is the position of its fault in Trigger.Kinds, from 1. With 0, the goroutine is only held.
	Kind int
	Seed uint64 // Seed draws the hold's other choices, unless the hold is from a failure file.

	recorded map[string]int // the answers in the failure file, by question
}

// The limits of the holds of a run.
const (
	MaxHolds  = shm.MaxHolds
	MaxPasses = 16
)

// A hold is stored as the answers to several questions (each a choice.Choice), whose labels are "hold/PLACE/QUESTION".
const (
	holdLabel    = "hold/"
	passQuestion = "pass"
	kindQuestion = "kind"
)

func (h Hold) label() string { return holdLabel + h.Place.String() + "/" }

// choice returns a question about the hold.
func (h Hold) choice(question string, alternatives int, weights []uint32) choice.Choice {
	return choice.Choice{
		Kind: choice.Fault, Stream: choice.NewStream(choice.Fault, h.label()+question),
		N: uint64(h.From / time.Millisecond), Alternatives: alternatives, Weights: weights,
	}
}

// AddTo adds the hold to the answers of a schedule.
func (h Hold) AddTo(answers map[string]int) { answers[h.choice(passQuestion, 0, nil).Key()] = h.Pass }

// HoldsOf returns the holds among the answers of a schedule or a failure file, sorted by their keys.
func HoldsOf(answers map[string]int) (holds []Hold) {
	const maxFrom = 1 << 40 // ms; later times would overflow
	byHold := map[string]map[string]int{}
	for key, answer := range answers {
		if rest, ok := strings.CutPrefix(key, choice.Fault.String()+" "+holdLabel); ok {
			stream, from, _ := choice.SplitKey(rest)
			place, question, _ := strings.Cut(stream, "/")
			id := choice.JoinKey(place, from)
			if byHold[id] == nil {
				byHold[id] = map[string]int{}
			}
			byHold[id][question] = answer
		}
	}
	for _, id := range slices.Sorted(maps.Keys(byHold)) {
		text, from, _ := choice.SplitKey(id)
		place, ok := parsePlace(text)
		own := byHold[id]
		if pass := own[passQuestion]; ok && from < maxFrom && pass >= 1 && pass <= MaxPasses && len(holds) < MaxHolds {
			holds = append(holds, Hold{
				Place: place, From: time.Duration(from) * time.Millisecond, Pass: pass, Kind: own[kindQuestion],
				recorded: own,
			})
		}
	}
	return holds
}

// AnswerHolds returns the answer to a question about one of the given holds. ok is false for other questions. If two
// holds have the same key, the later hold wins, as with AddTo.
func AnswerHolds(holds []Hold, c choice.Choice) (answer int, ok bool) {
	if !strings.HasPrefix(c.Stream.Label(), holdLabel) {
		return 0, false
	}
	for _, h := range slices.Backward(holds) {
		if c.N != uint64(h.From/time.Millisecond) {
			continue
		}
		switch question, ok := strings.CutPrefix(c.Stream.Label(), h.label()); {
		case !ok:
		case question == passQuestion:
			return h.Pass, true
		case question == kindQuestion:
			return max(h.Kind, 0) % c.Alternatives, true // The test may have changed since a failure was recorded.
		case h.recorded != nil:
			return max(h.recorded[question], 0) % c.Alternatives, true
		default:
			return choice.NewSeeded(h.Seed).Choose(c), true
		}
	}
	return 0, false
}

// WeightsForHolds adjusts the weights of a configuration choice for a run with holds. Such a run is as long as
// possible, because a short run spends most of its time on startup and checks. It has fewer kinds of random faults, so
// that the servers still reach the places of the holds, and more kinds of the test's own actions, which lead to further
// places. In half of these runs, no fault begins during an outage.
func WeightsForHolds(c choice.Choice) choice.Choice {
	if c.Kind != choice.Config {
		return c
	}
	switch kind, isKind := strings.CutPrefix(c.Stream.Label(), "disturb/"); {
	case strings.HasPrefix(c.Stream.Label(), lengthLabel):
		c.Weights = append(make([]uint32, c.Alternatives-1), 1)
	case strings.HasPrefix(c.Stream.Label(), outageLabel):
		c.Weights = []uint32{1, 1}
	case isKind && isAction(kind):
		c.Weights = []uint32{1, 3}
	case isKind:
		c.Weights = []uint32{2, 1}
	}
	return c
}
