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
	for _, line := range c.Lines {
		if line.Part != l.Part && (line.Part != "" || l.Part != c.only) || line.Figure != l.Figure {
			continue
		}
		if line.Change == nil {
			break
		}
		beyond := line.Change.Value > l.Change
		if l.Below {
			beyond = line.Change.Value < l.Change
		}
		if !beyond || !line.Change.Clear() {
			return false, "", nil
		}
		text = "it is " + line.cells()[2]
		if line.Change.Low == nil {
			text += ", without an interval, so it may be chance"
		}
		return true, text, nil
	}
	return false, "", fmt.Errorf("%s: %w", l.Text, ErrNotMeasured)
}
