package campaign

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/sim/explore"
)

// Markdown writes a summary for a CI job: the runs, each failure with its report, and missing coverage.
func Markdown(out io.Writer, r Result) error {
	var b strings.Builder
	verdict := "no failures"
	if r.Failed() {
		verdict = "FAILED"
	}
	fmt.Fprintf(&b, "# windtunnel sim: %s\n\nBase seed %d, strategy %s. %s\n\n",
		verdict, r.Base, r.Strategy, totals(r))
	tableRow(&b, columns)
	tableRow(&b, append([]string{"---"}, slices.Repeat([]string{"---:"}, len(columns)-1)...))
	for _, s := range r.Scenarios {
		tableRow(&b, row(s))
	}
	failures(&b, r)
	notCovered(&b, r)
	if missed := Missed(r); len(missed) > 0 {
		b.WriteString("\n## Probability of missed bugs\n")
		for _, line := range missed {
			if item, isItem := strings.CutPrefix(line, "  "); isItem {
				fmt.Fprintf(&b, "- %s\n", item)
				continue
			}
			fmt.Fprintf(&b, "\n%s\n\n", line)
		}
	}
	if _, err := io.WriteString(out, b.String()); err != nil {
		return fmt.Errorf("summary: %w", err)
	}
	return nil
}

func failures(b *strings.Builder, r Result) {
	if !r.Failed() {
		return
	}
	b.WriteString("\n## Failures\n")
	for _, err := range r.Unreadable {
		b.WriteString("\n### A failure file could not be replayed\n\n")
		fenced(b, err.Error())
	}
	for _, s := range r.Scenarios {
		if s.Diverged != nil {
			fmt.Fprintf(b, "\n### %s: not deterministic\n\n", s.Scenario)
			fenced(b, s.Diverged.Error())
		}
		if len(s.Unknown) > 0 {
			fmt.Fprintf(b, "\n### %s: a history took too long to check\n\n", s.Scenario)
			fenced(b, strings.Join(s.Unknown, "\n"))
		}
		for _, f := range s.Failures {
			age := "new"
			if f.Known {
				age = "known"
			}
			fmt.Fprintf(b, "\n### %s: %s (%s, %d runs)\n\n", s.Scenario, f.Cause.Key, age, f.Times)
			fenced(b, f.Story)
		}
	}
}

func notCovered(b *strings.Builder, r Result) {
	var unmet []string
	for _, s := range r.Scenarios {
		for _, what := range s.Demands.Unmet(s.Report) {
			unmet = append(unmet, s.Scenario+": "+what)
		}
	}
	unmet = append(unmet, explore.UntakenRare(r.reports(), r.Rare)...)
	if len(unmet) > 0 {
		b.WriteString("\n## Not covered\n\n")
	}
	for _, what := range unmet {
		fmt.Fprintf(b, "- %s\n", what)
	}
}

// fenced writes text as a code block. The fence is longer than any fence within the text.
func fenced(b *strings.Builder, text string) {
	fence := "```"
	for strings.Contains(text, fence) {
		fence += "`"
	}
	fmt.Fprintf(b, "%s\n%s\n%s\n", fence, strings.TrimRight(text, "\n"), fence)
}

func tableRow(b *strings.Builder, cells []string) {
	for _, cell := range cells {
		b.WriteString("| " + strings.ReplaceAll(cell, "|", `\|`) + " ")
	}
	b.WriteString("|\n")
}
