package report

import (
	"cmp"
	_ "embed"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/loadtest/outcome"
	"github.com/windtunnel/windtunnel/internal/loadtest/results"
)

//go:embed assets/highest.html
var highestTemplate string

// highest is the section of the HTML report about a search for the highest rate that the target sustains.
type highest struct {
	*results.HighestRate
	Answer string             // the search's result as a sentence
	ByRate []results.RateStep // the steps of the search, each a period at one rate; the lowest rate first
	Curve  chart              // response times by rate
	Dots   []line             // the steps as dots on Curve

	At       float64 // position of the highest rate, in percent of the chart's width; 0: none
	From, To float64 // positions of the ends of that rate's confidence interval
}

func highestOf(d *results.Document) *highest {
	found := d.HighestRate
	if found == nil {
		return nil
	}
	h := &highest{HighestRate: found, Answer: outcome.DescribeHighest(found)}
	h.ByRate = slices.SortedStableFunc(slices.Values(found.Steps), func(a, b results.RateStep) int {
		return cmp.Compare(a.Rate, b.Rate)
	})
	var rates, times []float64
	for _, s := range h.ByRate {
		if s.P50 != nil && s.P99 != nil {
			rates, times = append(rates, s.Rate), append(times, *s.P50, *s.P99)
		}
	}
	if len(rates) == 0 {
		return h
	}
	x, y := newScale(rates, true), newScale(times, true)
	h.Curve = chart{Title: "Response time by rate", Note: "both logarithmic"}
	h.Curve.X, h.Curve.Y = x.ticks(func(rate float64) string { return number(rate) + "/s" }), y.ticks(shortDuration)
	if found.Rate > 0 {
		h.At, h.From, h.To = x.at(found.Rate), x.at(found.Low), 100
		if found.High != nil {
			h.To = x.at(*found.High)
		}
	}
	for _, of := range []struct {
		name, class string
		time        func(*results.RateStep) *float64
	}{
		// The second text is the CSS class that gives the line its colour.
		{"p99", "q3", func(s *results.RateStep) *float64 { return s.P99 }},
		{"p50", "q1", func(s *results.RateStep) *float64 { return s.P50 }},
	} {
		h.Curve.Lines = append(h.Curve.Lines, line{
			Name: of.name, Class: of.class, Path: "M" + strings.Join(curvePoints(h.ByRate, x, y, of.time), "L"),
		})
	}
	for _, of := range []struct{ name, class, result string }{
		{"holds", "c3", results.StepHolds}, {"exceeds a criterion", "e1", results.StepExceeds},
		{"generator late", "plan", results.StepLate},
	} {
		steps := slices.DeleteFunc(slices.Clone(h.ByRate), func(s results.RateStep) bool {
			return s.Result != of.result
		})
		p99 := func(s *results.RateStep) *float64 { return s.P99 }
		if points := curvePoints(steps, x, y, p99); len(points) > 0 {
			h.Dots = append(h.Dots, line{
				Name: of.name, Class: of.class, Path: "M" + strings.Join(points, "h0M") + "h0",
			})
		}
	}
	return h
}

// curvePoints returns the positions of the steps in the chart. Steps at the same rate share a point, at their average
// response time.
func curvePoints(steps []results.RateStep, x, y scale, of func(*results.RateStep) *float64) (points []string) {
	for i := 0; i < len(steps); {
		rate, sum, n := steps[i].Rate, 0.0, 0
		for ; i < len(steps) && steps[i].Rate == rate; i++ {
			if ms := of(&steps[i]); ms != nil {
				sum, n = sum+math.Log(max(*ms, 1e-3)), n+1
			}
		}
		if n > 0 {
			points = append(points, fmt.Sprintf("%.1f %.1f", 10*x.at(rate), 100-y.at(math.Exp(sum/float64(n)))))
		}
	}
	return points
}
