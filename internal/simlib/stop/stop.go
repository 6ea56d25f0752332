// Package stop replays a simulation up to a Point, and describes the World there.
//
// A Point is a step, or an event with some text. The command `windtunnel replay` uses it for the scenarios of
// windtunnel itself, and the flags of package simtest use it for the scenarios of a user's test.
//
// A run may not reach the Point, because code that has changed may take other steps.
package stop

import (
	"fmt"
	"strings"

	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/trace"
)

// Point is where a replay stops: after a step, or after the first event that contains a text, whichever comes first.
type Point struct {
	Step uint64 // 0: none
	Text string // "g1 pushed"; empty: none
}

// IsSet reports whether the replay stops at all.
func (p Point) IsSet() bool { return p.Step > 0 || p.Text != "" }

// Replay replays a failure and returns the state of the World at the point, with the events before it. If the run ends
// earlier, text says how it ended, and failed reports whether it has failed.
func (p Point) Replay(file explore.File, play func(*check.Run)) (text string, failed bool) {
	s := &stopper{until: p.Step, text: p.Text}
	ended := check.Execute(check.Settings{
		Name: file.Scenario, Chooser: choice.NewReplayer(file.Choices, nil), Keep: trace.All, Watch: s.look,
	}, play)
	switch {
	case s.state != "":
		return s.state + s.events, false
	case ended.Failure == nil:
		return fmt.Sprintf("%s: the run ended at step %d without a failure\n", p.missing(), ended.Steps), false
	}
	return fmt.Sprintf("%s: the run failed at step %d: %s\n", p.missing(), ended.Failure.Step, ended.Failure.Key), true
}

// missing says what a run did not reach.
func (p Point) missing() string {
	if p.Text == "" {
		return "no such step"
	}
	return "no such event"
}

// stopper ends a run after a step or an event and keeps the state of the World there.
type stopper struct {
	until  uint64 // the step after which to stop; 0: none
	text   string // the text of the event after which to stop; empty: none
	looked int    // number of events checked so far

	state, events string // the World's state and last events at the stop; empty until then
}

// look is called after every step.
func (s *stopper) look(w *sim.World) {
	if s.state != "" {
		return
	}
	fresh := w.TraceSince(s.looked)
	s.looked += len(fresh)
	stop := s.until > 0 && w.Step() >= s.until
	for i := range fresh {
		stop = stop || s.text != "" && Matches(&fresh[i], s.text)
	}
	if !stop {
		return
	}
	s.state, s.events = w.State(), lastEvents(w)
	w.Fail("stopped", "the run was to end here")
}

// Matches reports whether an event contains a text. The text may begin with the event's lane (its node and task, such
// as "g1/push"), with its node, or with its lane and kind.
func Matches(e *trace.Event, text string) bool {
	node, _, _ := strings.Cut(e.Lane, "/")
	for _, line := range [...]string{
		e.Lane + " " + e.Text, node + " " + e.Text, e.Lane + " " + e.Kind.String() + " " + e.Text,
	} {
		if strings.Contains(line, text) {
			return true
		}
	}
	return false
}

// lastEvents returns the last lines of a World's trace.
func lastEvents(w *sim.World) string {
	const shown = 20
	all := w.TraceSince(0)
	last := all[max(0, len(all)-shown):]
	var b strings.Builder
	fmt.Fprintf(&b, "the last %d of %d events:\n", len(last), len(all))
	for _, e := range last {
		b.WriteString(strings.TrimRight(e.String(), " ") + "\n")
	}
	return b.String()
}
