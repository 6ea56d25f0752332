package lines

import (
	"cmp"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/base/eventtext"
	"github.com/windtunnel/windtunnel/internal/simlib/story/internal/race"
	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/trace"
)

const (
	maxWaiting = 6
	maxFacts   = 6
)

// isHang reports whether a run has failed because something has not happened.
func isHang(f *explore.Failure) bool {
	return (f.Stuck || f.Who == "" && f.Function == "") && f.Kind != eventtext.WrongResult
}

// waiting returns the tasks that still wait at a hang, the longest wait first, and the last rare facts about the IDs in
// the failure's message. If the names of some tasks contain such an ID, or occur in the message, only these tasks are
// returned.
func waiting(o explore.Outcome) (tasks, facts []trace.Site) {
	if len(o.Sites) == 0 || !isHang(o.Failure) {
		return nil, nil
	}
	ids := race.IDs(o.Failure.Message)
	hasID := func(text string) bool {
		return slices.ContainsFunc(ids, func(id string) bool { return race.Names(text, id) })
	}
	var named []trace.Site
	for _, s := range o.Sites {
		switch {
		case s.World != o.Sites[len(o.Sites)-1].World:
		case hasID(s.Fact):
			facts = append(facts, s)
		case s.Pending == "" || !hasLine(s):
		case hasID(s.Lane) || strings.Contains(o.Failure.Message, s.Lane+" "):
			named = append(named, s)
		default:
			tasks = append(tasks, s)
		}
	}
	if len(named) > 0 {
		tasks = named
	}
	// A task that waits since its node's start is an idle server, most often.
	slices.SortStableFunc(tasks, func(a, b trace.Site) int { return cmp.Compare(min(b.At, 1), min(a.At, 1)) })
	slices.Reverse(facts)
	return tasks, rarest(facts, o.Sites, maxFacts)
}
