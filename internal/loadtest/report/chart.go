package report

import (
	"fmt"
	"math"
	"strings"
)

// chart is a set of lines over the time of the job.
type chart struct {
	Title string
	Note  string // about the scale, or what is left out
	Empty string // shown instead of the lines
	Lines []line
	Y, X  []tick
}

// line is one line of a chart. Missing values interrupt it.
type line struct {
	Name   string
	Class  string // the CSS class that gives the line its colour
	Rest   string // the value for the whole job, which the legend shows by default
	Path   string // SVG path, 1000 wide and 100 high
	Area   string // the path of the area under it, if it has one
	Points string // the values as text, separated by |

	values []float64 // NaN is missing
	filled bool
}

// unit says how a chart scales and formats its values.
type unit struct {
	logarithmic bool                 // use a logarithmic scale if the values differ widely
	value, tick func(float64) string // format a data point and an axis label
}

func perSecond() unit { return unit{value: number, tick: number} }

func milliseconds() unit { return unit{logarithmic: true, value: duration, tick: shortDuration} }

// maxLines is how many lines a chart has at most: more cannot be told apart.
const maxLines = 8

// draw fills in what the template needs. length is the number of points that fit in the width, and may be fractional.
func (c *chart) draw(length float64, u unit) {
	var all []float64
	for _, l := range c.Lines {
		for _, v := range l.values {
			if !math.IsNaN(v) {
				all = append(all, v)
			}
		}
	}
	s := newScale(all, u.logarithmic && spread(all) > 30)
	if s.logarithmic {
		c.Note = strings.TrimPrefix(c.Note+", logarithmic", ", ")
	}
	c.Y = s.ticks(u.tick)
	for i := range c.Lines {
		l := &c.Lines[i]
		l.Path, l.Area = paths(l.values, length, s)
		if !l.filled {
			l.Area = ""
		}
		texts := make([]string, len(l.values))
		for j, v := range l.values {
			if !math.IsNaN(v) {
				texts[j] = u.value(v)
			}
		}
		l.Points = strings.Join(texts, "|")
	}
}

// spread returns the highest value divided by the lowest positive value.
func spread(values []float64) float64 {
	low, high := math.Inf(1), 0.0
	for _, v := range values {
		if v > 0 {
			low, high = min(low, v), max(high, v)
		}
	}
	return high / low
}

// paths returns a line through the middle of each point's time, and the area under it.
func paths(values []float64, length float64, s scale) (line, area string) {
	var l, a strings.Builder
	x := func(i int) float64 {
		return 1000 * (float64(i) + min(float64(i+1), max(length, float64(i)))) / 2 / length
	}
	for first := 0; first < len(values); first++ {
		if math.IsNaN(values[first]) {
			continue
		}
		last := first
		for last+1 < len(values) && !math.IsNaN(values[last+1]) {
			last++
		}
		fmt.Fprintf(&a, "M%.1f 100", x(first))
		for i := first; i <= last; i++ {
			command := "L"
			if i == first {
				command = "M"
			}
			y := 100 - s.at(values[i])
			fmt.Fprintf(&l, "%s%.1f %.1f", command, x(i), y)
			fmt.Fprintf(&a, "L%.1f %.1f", x(i), y)
		}
		if first == last {
			l.WriteString("h0") // a round dot
		}
		fmt.Fprintf(&a, "L%.1f 100Z", x(last))
		first = last
	}
	return l.String(), a.String()
}
