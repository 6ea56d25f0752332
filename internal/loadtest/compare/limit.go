package compare

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/windtunnel/windtunnel/internal/loadtest/results"
)

// Limit is a change that must not be exceeded: "p99 > +10%".
type Limit struct {
	Text   string
	Figure string
	Part   string  // a workflow; empty: the whole job
	Change float64 // as in Line.Change
	Below  bool    // Change is a lower bound, as in "rate < -5%"
}

var limitForm = regexp.MustCompile(
	`^([a-zA-Z_]+[0-9.]*)\s*(?:\{(.+)\})?\s*([<>])\s*([+-]?)\s*([0-9]+(?:[.,][0-9]+)?)\s*%$`)

// ParseLimit parses a limit. A change of the error rate is in points: from 1 % to 3 % it is +2%.
func ParseLimit(text string) (Limit, error) {
	parts := limitForm.FindStringSubmatch(strings.TrimSpace(text))
	if parts == nil {
		return Limit{}, fmt.Errorf(`%q: must be a figure and a change in percent, like "p99 > +10%%"`, text)
	}
	percent, err := strconv.ParseFloat(strings.Replace(parts[5], ",", ".", 1), 64)
	if err != nil {
		return Limit{}, fmt.Errorf("%q: %w", text, err)
	}
	l := Limit{
		Text: strings.TrimSpace(text), Figure: strings.ToLower(parts[1]), Part: parts[2], Below: parts[3] == "<",
		Change: percent / 100,
	}
	if parts[4] == "-" {
		l.Change = -l.Change
	}
	var known []string
	some := part{rate: 1, times: &results.Quantiles{}}
	for _, line := range lines("", some, some) {
		known = append(known, line.Figure)
	}
	known = append(known, highestRate)
	if !slices.Contains(known, l.Figure) {
		return Limit{}, fmt.Errorf("%q: must be one of %s", text, strings.Join(known, ", "))
	}
	return l, nil
}

// ErrNotMeasured means that a limit is about something that one of the results does not have.
var ErrNotMeasured = errors.New("was not measured in both runs")

// Verdict is what limits say about a comparison. Each text names its limit.
type Verdict struct {
	Exceeded  []string // The data shows a change beyond these limits.
	Undecided []string // The data does not suffice for these limits.
}

// defaultLimit applies unless a limit is about the errors of the whole job, because refusals are quick.
var defaultLimit = Limit{Text: "error_rate > +0%, which applies unless you give another", Figure: "error_rate"}

// Judge applies limits to the comparison.
func (c Comparison) Judge(limits []Limit) (v Verdict, _ error) {
	allErrors := defaultLimit.lineOf(c)
	if len(limits) > 0 && allErrors != nil &&
		!slices.ContainsFunc(limits, func(l Limit) bool { return l.lineOf(c) == allErrors }) {
		limits = append(slices.Clip(limits), defaultLimit)
	}
	for _, l := range limits {
		line := l.lineOf(c)
		if line == nil {
			return v, fmt.Errorf("%s: %w; only the job and its workflows are compared", l.Text, ErrNotMeasured)
		}
		text := l.Text + ": it is " + line.cells()[2]
		if l.isExceededBy(line.Change) || line.Figure == "rate" && l.isBeyond(line.Change) { // A rate is a count.
			v.Exceeded = append(v.Exceeded, text)
		} else if doubt := l.doubt(line); doubt != "" {
			v.Undecided = append(v.Undecided, text+", but "+doubt)
		}
	}
	return v, nil
}

// doubt says why a limit that is not exceeded may not hold either, or returns "".
func (l Limit) doubt(line *Line) string {
	const tooShort = "the runs are too short to tell: each needs "
	switch {
	case l.mayBeExceededByUnanswered(line):
		return "the requests without a response could exceed the limit"
	case line.needs > 0:
		return fmt.Sprintf("%sabout %d requests, over 10 s or more", tooShort, line.needs)
	case line.Change.Low != nil || !l.isBeyond(line.Change):
		return ""
	case line.Figure == "error_rate":
		return tooShort + "10 s or more"
	}
	return "this figure has no interval, so that may be chance"
}

func (l Limit) mayBeExceededByUnanswered(line *Line) bool {
	if line.ranges[0] == nil {
		return false
	}
	a, b := line.ranges[0], line.ranges[1]
	ratio := b.Top() / a.Low
	if l.Below {
		ratio = b.Low / a.Top()
	}
	worst := Change{Value: ratio - 1}
	if seen := line.Change; seen.Low != nil { // The interval moves with the value.
		factor := ratio / (1 + seen.Value)
		worst.Low, worst.High = new(float64((1+*seen.Low)*factor)-1), new(float64((1+*seen.High)*factor)-1)
	}
	return l.isBeyond(&worst) && (worst.Low == nil || worst.Clear())
}

func (l Limit) isExceededBy(c *Change) bool { return c.Clear() && l.isBeyond(c) }

func (l Limit) isBeyond(c *Change) bool {
	return l.Below && c.Value < l.Change || !l.Below && c.Value > l.Change
}

// lineOf returns the line that a limit is about, or nil if its figure was not measured in both runs.
func (l Limit) lineOf(c Comparison) *Line {
	for i := range c.Lines {
		line := &c.Lines[i]
		isOfPart := line.Part == l.Part || line.Part == "" && l.Part == c.only
		if isOfPart && line.Figure == l.Figure && line.Change != nil {
			return line
		}
	}
	return nil
}
