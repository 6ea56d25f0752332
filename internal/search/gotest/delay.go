package gotest

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/windtunnel/windtunnel/internal/search/overlay"
	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// A delay of a goroutine is recorded as a choice: a key, and a number that is called its answer. The choice with the
// key "stall g123 17" delays goroutine 123 at its point 17, and its answer is the kind of the delay. The choice "pick
// g123 0" is the goroutine's scheduling rank. A delay until a timer fires has a separate key, "stall g123.deadline 17",
// because shrinking would otherwise replace it by a stall (a delay of a fixed length), which has a smaller answer.

// deadlineSuffix follows the goroutine in the key of a delay until a timer fires.
const deadlineSuffix = ".deadline"

// ChoiceOf converts a delay to a choice.
func ChoiceOf(d overlay.Delay) choice.Choice {
	kind, alternatives := choice.Stall, int(overlay.MaxLongStall)+1
	name := fmt.Sprintf("g%d", d.Goroutine)
	switch {
	case d.Point == 0:
		kind, alternatives = choice.Pick, overlay.MaxRank+1
	case d.Kind == overlay.Deadline:
		name, alternatives = name+deadlineSuffix, int(overlay.Deadline)+1
	}
	stream := choice.NewStream(kind, name)
	return choice.Choice{Kind: kind, Stream: stream, N: uint64(d.Point), Alternatives: alternatives}
}

// DelayOf converts a recorded choice to a delay. It is not ok if the choice is about something else.
func DelayOf(key string, answer int) (overlay.Delay, bool) {
	words := strings.Fields(key)
	if len(words) != 3 || !strings.HasPrefix(words[1], "g") {
		return overlay.Delay{}, false
	}
	goroutine, err1 := strconv.ParseUint(strings.TrimSuffix(words[1][1:], deadlineSuffix), 10, 32)
	point, err2 := strconv.ParseUint(words[2], 10, 32)
	if err1 != nil || err2 != nil {
		return overlay.Delay{}, false
	}
	d := overlay.Delay{Goroutine: uint32(goroutine), Point: uint32(point), Kind: overlay.Kind(answer)}
	c := ChoiceOf(d)
	return d, c.Key() == key && answer > 0 && answer < c.Alternatives
}

// NeedsLongDelay reports whether choices have a stall that is longer than a default search allows.
func NeedsLongDelay(choices explore.Choices) bool {
	return hasDelay(choices, func(k overlay.Kind) bool { return k.Stall() > overlay.MaxStall.Stall() })
}

// NeedsDeadline reports whether choices delay a goroutine until a timer fires.
func NeedsDeadline(choices explore.Choices) bool {
	return hasDelay(choices, func(k overlay.Kind) bool { return k == overlay.Deadline })
}

// hasDelay reports whether choices have a delay at a point whose kind satisfies matches.
func hasDelay(choices explore.Choices, matches func(overlay.Kind) bool) bool {
	for key, answer := range choices {
		if d, ok := DelayOf(key, answer); ok && d.Point != 0 && matches(d.Kind) {
			return true
		}
	}
	return false
}
