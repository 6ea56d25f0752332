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

// Exceeded reports whether a change exceeds its limit, and is more than the variation within the runs. If it does, text
// says by how much.
func (l Limit) Exceeded(c Comparison) (exceeded bool, text string, err error) {
	line := l.lineOf(c)
	if line == nil {
		return false, "", fmt.Errorf("%s: %w", l.Text, ErrNotMeasured)
	}
	if !l.isExceededBy(line.Change) {
		return false, "", nil
	}
	text = "it is " + line.cells()[2]
	if line.Change.Low == nil {
		text += ", without an interval, so it may be chance"
	}
	return true, text, nil
}

// Undecided says so if the requests without a response could exceed a limit on response times. Otherwise it returns "".
func (l Limit) Undecided(c Comparison) string {
	line := l.lineOf(c)
	if line == nil || line.ranges[0] == nil {
		return ""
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
	if !l.isExceededBy(&worst) {
		return ""
	}
	return l.Text + ": it is " + line.cells()[2] + ", but the requests without a response could exceed the limit"
}

func (l Limit) isExceededBy(c *Change) bool {
	return c.Clear() && (l.Below && c.Value < l.Change || !l.Below && c.Value > l.Change)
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
