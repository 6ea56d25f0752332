package scenarios

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/cockroachdb/datadriven"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/sim/check"
)

// facts are what the nodes of a script have noted.
type facts struct {
	noted         []noted
	shown         int         // number of facts that events has shown
	looked        int         // number of facts that run-until has checked
	wanted        string      // the text that run-until waits for, or ""
	matchedSignal core.Signal // wakes the script when the wanted fact was noted
	matched       bool        // the wanted fact has been found
}

// noted is a fact in the form that scripts show.
type noted struct {
	text    string // "node text"
	matters bool   // the events command shows the fact by default
}

// incidental matches the numbers of pushes, windows and entries, which depend on when heartbeats are due.
var incidental = regexp.MustCompile(`\b(push|held|with|at) \d+( of| windows|:)`)

// observe records a fact, and wakes the script if it waits for that fact.
func (s *script) observe(o check.Observation) {
	text := o.Node + " " + incidental.ReplaceAllString(string(o.Event.AppendText(nil)), "$1 N$2")
	s.facts.noted = append(s.facts.noted, noted{text, matters(o.Event)})
	if s.facts.wanted != "" && !s.facts.matched && s.facts.look(s) {
		s.facts.matchedSignal.Notify()
	}
}

// resetWanted prepares for another command. Facts that run-until has not checked yet remain available to it.
func (f *facts) resetWanted() { f.wanted, f.matched = "", false }

// look searches the facts that were not checked yet for the wanted one.
func (f *facts) look(s *script) bool {
	for f.looked < len(f.noted) && !f.matched {
		f.matched = strings.Contains(s.withJobNames(f.noted[f.looked].text), f.wanted)
		f.looked++
	}
	return f.matched
}

// runFor runs the World for some time.
func (s *script) runFor(d *datadriven.TestData) (string, error) {
	length, err := time.ParseDuration(argumentText(d))
	if err != nil {
		return "", err
	}
	s.facts.looked = len(s.facts.noted)
	s.stage.sleep(s.env, length)
	return "", nil
}

// maxWait is the maximum time that run-until waits.
const maxWait = 2 * time.Minute

// runUntil runs the World until a fact with some text is noted. Facts since the last run-until or run-for count,
// too.
func (s *script) runUntil(d *datadriven.TestData) (string, error) {
	s.facts.wanted = argumentText(d)
	if !s.facts.look(s) {
		_ = s.facts.matchedSignal.Wait(s.env.Context(), maxWait)
	}
	if !s.facts.matched {
		return "", fmt.Errorf("nothing of the kind within %v", maxWait)
	}
	return s.facts.noted[s.facts.looked-1].text, nil
}

// showTime shows the whole seconds so far. Use it only where they do not depend on when a heartbeat is due.
func (s *script) showTime(*datadriven.TestData) (string, error) {
	return "+" + s.stage.World.Now().Truncate(time.Second).String(), nil
}

// events shows the facts that were noted since the last events command: those that contain one of the given texts
// ("events g1 push, held"), or, without texts, those that matter. It shows a repeated fact once.
func (s *script) events(d *datadriven.TestData) (string, error) {
	var shown, wanted []string
	if len(d.CmdArgs) > 0 {
		wanted = strings.Split(argumentText(d), ", ")
	}
	for _, f := range s.facts.noted[s.facts.shown:] {
		text := s.withJobNames(f.text)
		if wanted == nil && f.matters ||
			slices.ContainsFunc(wanted, func(part string) bool { return strings.Contains(text, part) }) {
			shown = append(shown, text)
		}
	}
	s.facts.shown = len(s.facts.noted)
	if len(shown) == 0 {
		return "nothing", nil
	}
	return strings.Join(slices.Compact(shown), "\n"), nil
}

// matters reports whether events shows a fact by default: decisions, but not entries, pushes and heartbeats.
func matters(event core.Event) bool {
	switch f := event.(type) {
	case fact.State, fact.StateRefused, fact.Level, fact.Opened, fact.StreamClosed, fact.RefusedCounted,
		fact.ResultIn, fact.Aggregated, fact.Ended, fact.WorkerHealth, fact.LoadAccepted, fact.LoadEnded,
		fact.StopReached, fact.CancelTaken, fact.CancelAnswered, fact.WorkflowMoved, fact.WorkflowRefused,
		fact.ContextMade, fact.StartQueued, fact.StartBegan, fact.TargetTaken, fact.TargetFreed,
		fact.Extended, fact.Stuck, fact.Adopted, fact.Displaced:
		return true
	case fact.Leaving:
		return f.Waits != "the manager" // When this wait begins and ends depends on the heartbeats.
	case fact.PushHeld:
		return f.Windows > 0
	}
	return false
}
