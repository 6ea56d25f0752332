package triage

import (
	"fmt"
	"math"
	"strings"
)

// maxPlotted is the largest number of nights that a plot shows. A Night sums up one search, usually the nightly search
// in CI.
const maxPlotted = 60

// plot shows some series over the nights. Its coordinates are percentages of its width and height.
type plot struct {
	Title   string
	Series  []series
	Ticks   []tick
	Columns []column
}

// series is a line or, in a stacked plot, a part of each bar.
type series struct {
	Name, Class string // Class is the CSS class
	Line, Bars  string // SVG paths
	Dots        string // an SVG path with a dot for each value

	value func(Night) (v float64, measured bool)
}

// tick is a label of the vertical axis.
type tick struct {
	At   float64
	Text string
}

// column is the space of one night.
type column struct {
	Label      string // empty where labels would overlap
	Tooltip    string
	Incomplete bool
}

// Plots returns the plots of findings, of coverage, and of newly found coverage. Goals are the coverage states, kinds
// of faults, rare branches and assertions that runs should reach. Features are the coverage signals that guide a
// search.
func (p Page) Plots() []plot {
	nights := p.Nights[max(0, len(p.Nights)-maxPlotted):]
	count := func(name, class string, of func(Night) int) series {
		return series{Name: name, Class: class, value: func(n Night) (float64, bool) { return float64(of(n)), true }}
	}
	percent := func(name, class string, of func(Night) Fraction) series {
		return series{Name: name, Class: class, value: func(n Night) (float64, bool) {
			return math.Floor(10*of(n).Value()) / 10, of(n).Total > 0
		}}
	}
	late := series{Name: fmt.Sprintf("new after run %d of a test", EarlyRuns), Class: "second"}
	late.value = func(n Night) (float64, bool) {
		if n.LateFeatures == nil {
			return 0, false
		}
		return float64(*n.LateFeatures), true
	}
	return []plot{
		newPlot("Findings", nights, stacked,
			count("new", "new", func(n Night) int { return n.New }),
			count("known", "known", func(n Night) int { return n.Known }),
			count("accepted", "accepted", func(n Night) int { return n.Accepted }),
			count("stale", "stale", func(n Night) int { return n.Stale }),
			count("gone", "gone", func(n Night) int { return n.Gone })),
		newPlot("Coverage, %", nights, percentages,
			percent("goals", "first", func(n Night) Fraction { return n.Goals }),
			percent("statements", "second", func(n Night) Fraction { return n.Statements })),
		newPlot("Novelty of goals", nights, lines,
			count("reached for the first time", "first", func(n Night) int { return n.FirstReached })),
		newPlot("Novelty of features", nights, lines, late),
	}
}

// style is how a plot draws its series.
type style int

const (
	lines style = iota
	percentages
	stacked
)

func newPlot(title string, nights []Night, s style, all ...series) plot {
	p, top := plot{Title: title}, 100.0
	if s != percentages {
		top = axisTop(highest(nights, all, s))
	}
	for _, at := range []float64{0, 50, 100} {
		p.Ticks = append(p.Ticks, tick{at, withCommas(int(top * at / 100))})
	}
	bases := make([]float64, len(nights))
	for _, one := range all {
		if s == stacked {
			one.drawBars(nights, top, bases)
		} else {
			one.drawLine(nights, top)
		}
		if one.Bars+one.Dots != "" {
			p.Series = append(p.Series, one)
		}
	}
	const maxLabels = 4
	every := (len(nights) + maxLabels - 1) / maxLabels
	for i, n := range nights {
		c := column{Tooltip: tooltip(n, all), Incomplete: n.Incomplete}
		if (len(nights)-1-i)%every == 0 {
			c.Label = n.Day()
		}
		p.Columns = append(p.Columns, c)
	}
	return p
}

// highest returns the highest value of the series, or their highest sum if they are stacked.
func highest(nights []Night, all []series, s style) (high float64) {
	for _, n := range nights {
		sum := 0.0
		for _, one := range all {
			v, _ := one.value(n)
			sum, high = sum+v, max(high, v)
		}
		if s == stacked {
			high = max(high, sum)
		}
	}
	return high
}

// axisTop returns the top of an axis: a round number that is not less than the value high, and whose half is a whole
// number.
func axisTop(high float64) float64 {
	step := max(2, 2*math.Pow(10, math.Floor(math.Log10(max(high, 1)/2))))
	return step * max(1, math.Ceil(high/step))
}

// drawLine draws a dot for each night. A night without a value interrupts the line between them.
func (s *series) drawLine(nights []Night, top float64) {
	var line, dots strings.Builder
	command := "M"
	for i, n := range nights {
		v, measured := s.value(n)
		if !measured {
			command = "M"
			continue
		}
		x, y := 100*(float64(i)+0.5)/float64(len(nights)), 100-100*v/top
		fmt.Fprintf(&line, "%s%.2f %.2f", command, x, y)
		fmt.Fprintf(&dots, "M%.2f %.2fh0", x, y)
		command = "L"
	}
	s.Line, s.Dots = line.String(), dots.String()
}

// drawBars draws a bar for each night on top of that night's base, and adds the bar's height to the base.
func (s *series) drawBars(nights []Night, top float64, bases []float64) {
	var bars strings.Builder
	space := 100 / float64(len(nights))
	width := min(0.6*space, 10)
	for i, n := range nights {
		if v, _ := s.value(n); v > 0 {
			height := 100 * v / top
			fmt.Fprintf(&bars, "M%.2f %.2fv%.2fh%.2fv%.2fz",
				space*(float64(i)+0.5)-width/2, 100-bases[i], -height, width, height)
			bases[i] += height
		}
	}
	s.Bars = bars.String()
}

func tooltip(n Night, all []series) string {
	text := fmt.Sprintf("%s, commit %v", n.Day(), n.Revision)
	if n.Incomplete {
		text += ", incomplete"
	}
	for _, s := range all {
		if v, measured := s.value(n); measured {
			text += fmt.Sprintf("\n%s: %g", s.Name, v)
		}
	}
	return text
}
