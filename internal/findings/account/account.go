// Package account counts how the runs of a command have ended, and derives its verdict from that.
//
// Count a run as started where it starts, and as passed, failed or set aside where it is judged. A run that is lost in
// between leaves the account unbalanced, and the verdict is then [CannotTell].
//
// The package knows no kind of run, and has no effects.
package account

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/base/textfmt"
)

// A Reason says why a run is neither a pass nor a failure. JSON has these values, so they must not change.
type Reason string

// For these reasons, a rule or a control run has shown that the run is no failure of the test. Other runs can make up
// for it.
const (
	Skipped      Reason = "skipped"
	Throttled    Reason = "throttled"
	Interrupted  Reason = "interrupted"
	LongDelay    Reason = "failed after a long delay"
	OnlyAlone    Reason = "failed only without its suite"
	OtherMessage Reason = "failed with another message"
	LoopArtifact Reason = "failed because of the loop"
	TooSlow      Reason = "too slow for the loop"
	NotRun       Reason = "did not reach the test"
)

// For these reasons, the run may be a failure of the test, so no number of passes makes up for it.
const (
	NoResult    Reason = "ended without a result"
	TimedOut    Reason = "timed out"
	NotRepeated Reason = "failed but did not fail again"
	NeverPassed Reason = "failed in a loop that never passed"
)

// isExplained reports whether other runs can make up for a run. That is false for a reason that is not listed.
func (r Reason) isExplained() bool {
	return slices.Contains([]Reason{
		Skipped, Throttled, Interrupted, LongDelay, OnlyAlone, OtherMessage, LoopArtifact, TooSlow, NotRun,
	}, r)
}

// Account counts runs. The zero value has none, and a copy is independent of its original.
type Account struct {
	Started    int     `json:"started"`
	Passed     int     `json:"passed"`
	Failed     int     `json:"failed"`
	Aside      []Aside `json:"set_aside,omitempty"` // sorted by reason
	NotReached []Gap   `json:"not_reached,omitempty"`
}

// Aside is the number of runs that were set aside for a reason.
type Aside struct {
	Reason Reason `json:"reason"`
	Runs   int    `json:"runs"`
}

// A Gap is something that no run has checked. It limits a verdict, but does not change it.
type Gap struct {
	What   string `json:"what"`
	Remedy string `json:"remedy"`
}

// SetAside counts started runs that are neither passes nor failures.
func (a *Account) SetAside(reason Reason, runs int) {
	if runs == 0 {
		return
	}
	runs += a.Count(reason)
	others := slices.DeleteFunc(slices.Clone(a.Aside), func(s Aside) bool { return s.Reason == reason })
	a.Aside = slices.Insert(others, 0, Aside{reason, runs})
	slices.SortFunc(a.Aside, func(x, y Aside) int { return cmp.Compare(x.Reason, y.Reason) })
}

// Count returns the number of runs that were set aside for a reason.
func (a Account) Count(reason Reason) int {
	if at := slices.IndexFunc(a.Aside, func(s Aside) bool { return s.Reason == reason }); at >= 0 {
		return a.Aside[at].Runs
	}
	return 0
}

// AddGap notes something that no run has checked. Equal gaps are merged.
func (a *Account) AddGap(what, remedy string) {
	if gap := (Gap{what, remedy}); !slices.Contains(a.NotReached, gap) {
		a.NotReached = append(slices.Clip(a.NotReached), gap)
	}
}

// Plus returns the runs and the gaps of both accounts.
func (a Account) Plus(more Account) Account {
	a.Started, a.Passed, a.Failed = a.Started+more.Started, a.Passed+more.Passed, a.Failed+more.Failed
	for _, s := range more.Aside {
		a.SetAside(s.Reason, s.Runs)
	}
	for _, gap := range more.NotReached {
		a.AddGap(gap.What, gap.Remedy)
	}
	return a
}

// Missing returns the number of started runs whose end was not counted. It is 0 if the account balances.
func (a Account) Missing() int {
	missing := a.Started - a.Passed - a.Failed
	for _, s := range a.Aside {
		missing -= s.Runs
	}
	return missing
}

// Doubts describes the runs that may be failures although they do not count as such. It is empty if there are none.
func (a Account) Doubts() string {
	parts := describe(slices.DeleteFunc(slices.Clone(a.Aside), func(s Aside) bool { return s.Reason.isExplained() }))
	if missing := a.Missing(); missing != 0 {
		parts = append(parts, fmt.Sprintf("%s started, but %d were counted",
			textfmt.Plural(a.Started, "run"), a.Started-missing))
	}
	return strings.Join(parts, ", ")
}

// Verdict is what the runs of an account show.
type Verdict uint8

// The verdicts.
const (
	CannotTell Verdict = iota // No run has passed, or there are doubts.
	Fails
	Passes
)

// Verdict returns the verdict, and for CannotTell its cause.
func (a Account) Verdict() (_ Verdict, cause string) {
	switch doubts := a.Doubts(); {
	case a.Failed > 0:
		return Fails, ""
	case doubts != "" || a.Passed == 0:
		return CannotTell, cmp.Or(doubts, "no run has passed")
	}
	return Passes, ""
}

// Lines returns a line for the runs that were set aside, if there are any, and one for each gap.
func (a Account) Lines() (lines []string) {
	if len(a.Aside) > 0 {
		lines = append(lines, "set aside: "+strings.Join(describe(a.Aside), ", "))
	}
	for _, gap := range a.NotReached {
		lines = append(lines, fmt.Sprintf("not checked: %s (%s)", gap.What, gap.Remedy))
	}
	return lines
}

func describe(all []Aside) (parts []string) {
	for _, s := range all {
		parts = append(parts, textfmt.Plural(s.Runs, "run")+" "+string(s.Reason))
	}
	return parts
}
