package compare

import (
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/windtunnel/windtunnel/internal/loadtest/export"
	"github.com/windtunnel/windtunnel/internal/loadtest/results"
)

// header returns the names of the columns.
func header() []string { return []string{"", "before", "after", "change", "95 % interval", ""} }

// Text returns the comparison as a table for a terminal.
func (c Comparison) Text() string {
	var out strings.Builder
	table := tabwriter.NewWriter(&out, 0, 0, 2, ' ', 0)
	part := ""
	fmt.Fprintln(table, strings.Join(header(), "\t"))
	for _, l := range c.shown() {
		if l.title() != part {
			part = l.title()
			fmt.Fprintf(table, "\n%s\n", results.OneLine(part))
		}
		fmt.Fprintln(table, strings.Join(append([]string{l.Figure}, l.cells()...), "\t"))
	}
	_ = table.Flush() // writing to memory cannot fail
	var trimmed strings.Builder
	for line := range strings.Lines(out.String()) {
		trimmed.WriteString(strings.TrimRight(line, " \n") + "\n")
	}
	return trimmed.String()
}

// Markdown returns the comparison as tables: one for the whole job, and one for each workflow and step.
func (c Comparison) Markdown() string {
	var out strings.Builder
	for lines := c.shown(); len(lines) > 0; {
		part := lines[0].title()
		var table [][]string
		for ; len(lines) > 0 && lines[0].title() == part; lines = lines[1:] {
			table = append(table, append([]string{lines[0].Figure}, lines[0].cells()...))
		}
		if part != "" {
			out.WriteString("**" + export.Code(part) + "**\n\n")
		}
		export.Table(&out, header(), table)
	}
	return out.String()
}

// shown returns the lines of the tables. For steps and iterations, it returns only the error rate, p50 and p95.
func (c Comparison) shown() []Line {
	return slices.DeleteFunc(slices.Clone(c.Lines), func(l Line) bool {
		isMain := slices.Contains([]string{"error_rate", "p50", "p95"}, strings.TrimPrefix(l.Figure, iterationPrefix))
		return !isMain && (l.Step != "" || l.isOfIterations())
	})
}

func (l *Line) isOfIterations() bool { return strings.HasPrefix(l.Figure, iterationPrefix) }

// title names the workflow and the step of a line. It is empty for the whole job.
func (l *Line) title() string {
	if l.Step == "" {
		return l.Part
	}
	return l.Part + ", step " + l.Step
}

// cells returns the columns of a line after its name.
func (l *Line) cells() []string {
	value := export.Milliseconds
	unit := "%"
	switch l.Figure {
	case "error_rate":
		unit = " points"
		value = func(v *float64) string {
			if v == nil {
				return ""
			}
			return fmt.Sprintf("%.3g %%", 100**v)
		}
	case "rate":
		value = func(v *float64) string { return results.RateText(*v) }
	case highestRate:
		value = func(v *float64) string { return results.PerSecond(*v) }
	}
	cells := []string{value(l.A), value(l.B), "", "", ""} // A is the figure before, and B after
	if l.Change == nil {
		return cells
	}
	cells[2] = fmt.Sprintf("%+.1f%s", 100*l.Change.Value, unit)
	if l.Change.Low != nil {
		cells[3] = fmt.Sprintf("%+.1f to %+.1f%s", 100**l.Change.Low, 100**l.Change.High, unit)
		cells[4] = l.direction()
	}
	return cells
}

// direction describes a change whose interval is known.
func (l *Line) direction() string {
	switch {
	case !l.Change.Clear():
		return "no clear change"
	case l.Change.Value < 0 && l.hasMoreErrors:
		return "lower, with more errors"
	case (l.Change.Value < 0) != (l.Figure == highestRate):
		return "better"
	}
	return "worse"
}
