package outcome

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/base/strictmath"
	"github.com/windtunnel/windtunnel/internal/loadtest/results"
)

// highestCode returns the exit code of a search for the highest rate.
func (e *Ending) highestCode() int {
	switch h := e.Highest; {
	case e.Interrupted:
		return exitcode.Cancelled
	case h.Limit == results.LimitStopped:
		return exitcode.Incomplete
	case h.Limit == results.LimitGenerator, h.Limit == results.LimitUnconfirmed:
		return exitcode.Unreliable
	case h.Rate == 0:
		return exitcode.Failed
	}
	return exitcode.OK
}

// DescribeHighest returns what a search for the highest rate has found, in a sentence. The search tries one rate in
// each step, and a rate holds if its step meets all criteria.
func DescribeHighest(h *results.HighestRate) string {
	rate := h.Text(h.Rate)
	switch {
	case h.Limit == results.LimitUnconfirmed && h.High != nil:
		return fmt.Sprintf("no verdict: %s holds in short steps, but not in a long one; search with a longer --for",
			h.Text(*h.High))
	case h.Limit == results.LimitUnconfirmed:
		return "no verdict: the load generator was late in the long step that must confirm the rate; give it more CPU"
	case h.Rate == 0 && h.Limit == results.LimitGenerator:
		return "no rate could be measured: the load generator was late in each step"
	case h.Rate == 0 && h.High == nil:
		return "no step has shown yet which rate holds"
	case h.Rate == 0 && h.Limit == "":
		return fmt.Sprintf("%s does not hold", h.Text(*h.High))
	case h.Limit == "" && h.High != nil:
		return fmt.Sprintf("%s so far, between %s and %s", rate, h.Text(h.Low), h.Text(*h.High))
	case h.Rate == 0:
		return fmt.Sprintf("no rate holds: not even %s does", h.Text(*h.High))
	case h.High != nil:
		return fmt.Sprintf("%s is the highest rate that holds (95 %% interval: %s to %s)", rate, h.Text(h.Low),
			h.Text(*h.High))
	case h.Limit == results.LimitGenerator:
		return rate + " holds, and perhaps more: the load generator is the limit"
	case h.Limit != "":
		return rate + " holds, and perhaps more: the search ended before a higher rate failed"
	}
	return rate + " holds"
}

// highestRateLines writes the result of a search for the highest rate first, and then the response times by rate.
func highestRateLines(b *strings.Builder, d *results.Document) {
	h := d.HighestRate
	fmt.Fprintf(b, "%s: %s\n\n  %-11s %s\n", results.OneLine(d.Name), DescribeHighest(h), "criteria",
		results.OneLine(h.Criteria))
	if h.Reason != "" {
		reason := strings.ReplaceAll(results.OneLine(h.Reason), "; ", "\n"+strings.Repeat(" ", 14)) // a line each
		label := "beyond it"
		if h.Rate == 0 {
			label = "reason"
		}
		fmt.Fprintf(b, "  %-11s %s\n", label, reason)
	}
	steps := slices.SortedStableFunc(slices.Values(h.Steps), func(a, b results.RateStep) int {
		return cmp.Compare(a.Rate, b.Rate)
	})
	if len(steps) == 0 {
		return
	}
	low, high := math.Inf(1), 0.0
	for _, s := range steps {
		if s.P99 != nil {
			low, high = min(low, *s.P99), max(high, *s.P99)
		}
	}
	fmt.Fprintf(b, "\n  %s\n", RateStepHeader())
	for i := range steps {
		bar := ""
		if p99 := steps[i].P99; p99 != nil && high > low {
			bar = strings.Repeat("█", 1+int(15*strictmath.Log(*p99/low)/strictmath.Log(high/low)+0.5))
		}
		fmt.Fprintf(b, "  %s\n", strings.TrimRight(RateStepLine(&steps[i])+"  "+bar, " "))
	}
}

// RateStepHeader returns the header for lines of RateStepLine.
func RateStepHeader() string {
	return fmt.Sprintf("%-2s%9s%10s%9s%9s%8s", "", "rate", "responses", "p50", "p99", "errors")
}

// RateStepLine returns a step of a search as a line, whose first character says whether its rate holds.
func RateStepLine(s *results.RateStep) string {
	mark := map[string]string{results.StepHolds: "✓", results.StepExceeds: "✗"}[s.Result]
	return fmt.Sprintf("%-2s%9s%10s%9s%9s%8s", cmp.Or(mark, "?"), results.PerSecond(s.Rate),
		results.PerSecond(s.Answered), Milliseconds(s.P50), Milliseconds(s.P99), percent(math.Round(s.Errors*1e4)/1e4))
}
