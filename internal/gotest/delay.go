package gotest

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/overlay"
)

// A delay of a goroutine is a choice about it: "stall g123 17" delays it at its point 17, and the answer is the
// kind. "pick g123 0" is its rank.

// ChoiceOf converts a delay to a choice.
func ChoiceOf(d overlay.Delay) choice.Choice {
	kind, alternatives := choice.Stall, int(overlay.MaxLongStall)+1
	if d.Point == 0 {
		kind, alternatives = choice.Pick, overlay.MaxRank+1
	}
	return choice.Choice{
		Kind: kind, Stream: choice.NewStream(kind, fmt.Sprintf("g%d", d.Goroutine)), N: uint64(d.Point),
		Alternatives: alternatives,
	}
}

// DelayOf converts a recorded choice to a delay. It is not ok if the choice is about something else.
func DelayOf(key string, answer int) (overlay.Delay, bool) {
	words := strings.Fields(key)
	if len(words) != 3 || !strings.HasPrefix(words[1], "g") {
		return overlay.Delay{}, false
	}
	goroutine, err1 := strconv.ParseUint(words[1][1:], 10, 32)
	point, err2 := strconv.ParseUint(words[2], 10, 32)
	if err1 != nil || err2 != nil {
		return overlay.Delay{}, false
	}
	d := overlay.Delay{Goroutine: uint32(goroutine), Point: uint32(point), Kind: overlay.Kind(answer)}
	c := ChoiceOf(d)
	return d, c.Key() == key && answer > 0 && answer < c.Alternatives
}

// NeedsLongDelay reports whether choices delay a goroutine for longer than a search does by default.
func NeedsLongDelay(choices explore.Choices) bool {
	for key, answer := range choices {
		if d, ok := DelayOf(key, answer); ok && d.Point != 0 && d.Kind > overlay.MaxStall {
			return true
		}
	}
	return false
}
