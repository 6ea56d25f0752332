// Package account counts how the runs of a command have ended, and derives its verdict from that.
//
// Count a run as started where it starts, and as passed, failed or set aside where it is judged. A run that is lost in
// between leaves the account unbalanced, and the verdict is then [CannotTell].
//
// [Judge] alone decides whether a run that has failed counts.
//
// The package is independent of what is run, and has no side effects.
package account

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/base/textfmt"
)

// Account counts runs. The zero value has none, and a copy is independent of its original.
type Account struct {
	Started    int     `json:"started"`
	Passed     int     `json:"passed"`
	Failed     int     `json:"failed"`
	Aside      []Aside `json:"set_aside,omitempty"` // sorted by reason
	NotReached []Gap   `json:"not_reached,omitempty"`
	// DoubtfulKey is the key of the first failure among the runs that Doubts describes. It may be empty.
	DoubtfulKey string `json:"-"`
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

// OfSetAside returns the account of some runs that were all set aside for one reason.
func OfSetAside(reason Reason, runs int) Account {
	a := Account{Started: runs}
	a.SetAside(reason, runs)
	return a
}

// SetAside counts started runs that are neither passes nor failures.
func (a *Account) SetAside(reason Reason, runs int) {
	if runs == 0 {
		return
	}
	runs += a.remove(reason)
	a.Aside = append(a.Aside, Aside{reason, runs})
	slices.SortFunc(a.Aside, func(x, y Aside) int { return cmp.Compare(x.Reason, y.Reason) })
}

// WithKey returns the account with a DoubtfulKey, unless it already has one or has no doubts.
func (a Account) WithKey(key string) Account {
	if a.DoubtfulKey == "" && a.Doubts() != "" {
		a.DoubtfulKey = key
	}
	return a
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
	a.DoubtfulKey = cmp.Or(a.DoubtfulKey, more.DoubtfulKey)
	for _, s := range more.Aside {
		a.SetAside(s.Reason, s.Runs)
	}
	for _, gap := range more.NotReached {
		a.AddGap(gap.What, gap.Remedy)
	}
	return a
}

// CountAsFailed returns the account with the runs of a reason counted as failed.
func (a Account) CountAsFailed(reason Reason) Account {
	a.Failed += a.remove(reason)
	return a
}

// remove removes the runs of a reason, and returns their number.
func (a *Account) remove(reason Reason) int {
	runs := a.Count(reason)
	a.Aside = slices.DeleteFunc(slices.Clone(a.Aside), func(s Aside) bool { return s.Reason == reason })
	return runs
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
	var parts []string
	for _, s := range a.Aside {
		if s.Reason.Effect() == Doubtful {
			parts = append(parts, s.describe())
		}
	}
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

// Objection says why a command that reports no failure must not claim a success. It is empty if the command may.
// accepted says that the command has failures which the user has accepted.
func (a Account) Objection(accepted bool) string {
	verdict, cause := a.Verdict()
	if verdict == Fails && !accepted {
		return textfmt.Plural(a.Failed, "run") + " failed without a report"
	}
	return cmp.Or(cause, a.Doubts())
}

// IsVacuous reports whether no run has passed, has failed, or may have failed. The verdict is then CannotTell.
func (a Account) IsVacuous() bool { return a.Passed+a.Failed == 0 && a.Doubts() == "" }

// Conclusion returns, in words, the verdict of a command that reports no failure. accepted is as for Objection.
func (a Account) Conclusion(accepted bool) string {
	switch objection := a.Objection(accepted); {
	case a.IsVacuous():
		return "nothing was checked"
	case objection != "":
		return "cannot tell: " + objection
	}
	return "no failures"
}

const (
	maxNamed    = 3 // gaps that are named for one remedy
	maxGapLines = 2
)

// Lines returns at most three lines: one for the runs that were set aside, if there are any, and two for the gaps.
func (a Account) Lines() (lines []string) {
	var aside []string
	for _, s := range a.Aside {
		aside = append(aside, fmt.Sprintf("%s (%s)", s.describe(), s.Reason.Effect()))
	}
	if len(aside) > 0 {
		lines = append(lines, "set aside: "+strings.Join(aside, ", "))
	}
	parts := a.describeGaps()
	for line := range slices.Chunk(parts, max(1, (len(parts)+maxGapLines-1)/maxGapLines)) {
		lines = append(lines, "not checked: "+strings.Join(line, "; "))
	}
	return lines
}

// describeGaps returns a text for the gaps of each remedy.
func (a Account) describeGaps() (parts []string) {
	var remedies []string
	gaps := map[string][]string{}
	for _, gap := range a.NotReached {
		if gaps[gap.Remedy] == nil {
			remedies = append(remedies, gap.Remedy)
		}
		gaps[gap.Remedy] = append(gaps[gap.Remedy], gap.What)
	}
	for _, remedy := range remedies {
		named := gaps[remedy]
		if more := len(named) - maxNamed; more > 0 {
			named = append(named[:maxNamed], fmt.Sprintf("and %d more", more))
		}
		parts = append(parts, fmt.Sprintf("%s (%s)", strings.Join(named, "; "), remedy))
	}
	return parts
}

func (s Aside) describe() string { return textfmt.Plural(s.Runs, "run") + " " + string(s.Reason) }
