package searchcmd

import (
	"fmt"
	"strings"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/console"
	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/simlib/stop"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/trace"
)

func (r *ReplayCommand) stopPoint() stop.Point { return stop.Point{Step: r.Until, Text: r.Break} }

// replayToBreakpoint replays a failure up to a step or an event and prints the state of the World there. If the run
// ends before that point, it prints how the run has ended.
func (r *ReplayCommand) replayToBreakpoint(c *console.Console, file explore.File, play func(*check.Run)) error {
	text, failed := r.stopPoint().Replay(file, play)
	c.Printf("%s", text)
	if failed {
		return exitcode.With(exitcode.Failed, nil)
	}
	return nil
}

// stopTest replays a failure of an ordinary test and prints where its goroutines are at a step or an event. Each event
// is a step.
func (r *ReplayCommand) stopTest(c *console.Console, file explore.File, body explore.Body) error {
	ended := body(choice.NewReplayer(file.Choices, nil), true)
	for i := range ended.Trace {
		e := &ended.Trace[i]
		if r.Until > 0 && e.Step >= r.Until || r.Break != "" && stop.Matches(e, r.Break) {
			c.Printf("%s", goroutinesAt(ended.Trace[:i+1]))
			return nil
		}
	}
	how := "without a failure"
	if ended.Failure != nil {
		how = "with " + ended.Failure.Key
	}
	c.Printf("there is no such step or event: the run ended after %d events %s\n", len(ended.Trace), how)
	if ended.Failure != nil {
		return exitcode.With(exitcode.Failed, nil)
	}
	return nil
}

// maxShown is how many events are printed before the point at which a replay stops.
const maxShown = 20

// goroutinesAt returns the latest event of each goroutine, and then the last events of the whole run.
func goroutinesAt(events []trace.Event) string {
	var b strings.Builder
	last := events[len(events)-1]
	fmt.Fprintf(&b, "step %d, %v\n", last.Step, last.At)
	latest, order := map[string]trace.Event{}, []string{}
	for _, e := range events {
		if _, known := latest[e.Lane]; !known {
			order = append(order, e.Lane)
		}
		latest[e.Lane] = e
	}
	for _, lane := range order {
		fmt.Fprintf(&b, "%s: %s, at step %d\n", lane, latest[lane].Text, latest[lane].Step)
	}
	shown := events[max(0, len(events)-maxShown):]
	fmt.Fprintf(&b, "the last %d of %d events:\n", len(shown), len(events))
	for _, e := range shown {
		b.WriteString(strings.TrimRight(e.String(), " ") + "\n")
	}
	return b.String()
}
