package export

import (
	"bytes"
	"fmt"
	"strings"

	"github.com/windtunnel/windtunnel/internal/loadtest/outcome"
	"github.com/windtunnel/windtunnel/internal/loadtest/results"
)

// writeHighestRate writes, as Markdown, what a search for the highest rate (--find-rate) has found. Each step of the
// search is a short load at one rate.
func writeHighestRate(b *strings.Builder, h *results.HighestRate) {
	if h == nil {
		return
	}
	fmt.Fprintf(b, "**%s**, with %s.\n\n", outcome.DescribeHighest(h), Code(h.Criteria))
	if h.Reason != "" {
		fmt.Fprintf(b, "Beyond it, %s.\n\n", escapeCell(h.Reason))
	}
	marks := map[string]string{results.StepHolds: "✅", results.StepExceeds: "❌", results.StepLate: "⚠️"}
	var table [][]string
	for _, s := range h.Steps {
		table = append(table, []string{
			marks[s.Result], results.PerSecond(s.Rate), results.PerSecond(s.Answered), Milliseconds(s.P50),
			Milliseconds(s.P99), fmt.Sprintf("%.3g %%", 100*s.Errors), escapeCell(s.Reason),
		})
	}
	if len(table) > 0 {
		Table(b, []string{"", "rate", "responses", "p50", "p99", "errors", ""}, table)
	}
	b.WriteString("The step that held nearest to it:\n\n")
}

// writeSteps writes the steps of a search as a table for spreadsheets.
func writeSteps(out *bytes.Buffer, steps []results.RateStep) {
	writeRecord(out, []string{
		"rate", "answered", "seconds", "requests", "error_rate", "p50_ms", "p99_ms", "send_lag_p99_ms",
		"result", "reason",
	})
	for i := range steps {
		s := &steps[i]
		writeRecord(out, []string{
			number(&s.Rate), number(&s.Answered), number(&s.Seconds), count(s.Requests), number(&s.Errors),
			number(s.P50), number(s.P99), number(s.DelayP99), s.Result, escapeFormula(s.Reason),
		})
	}
}
