package explain

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/windtunnel/windtunnel/internal/search/gotest/narrative"
)

// maxExcerpts is the largest number of delays for which a report shows the source around each delay.
const maxExcerpts = 3

// race writes the delays that decide whether the test fails, and the racing operations in both orders.
func (f Finding) race(b *strings.Builder) {
	f.delays(b)
	writeSteps(b, "what happens:", f.Steps)
	writeSteps(b, "the order in which it passes:", f.PassingSteps)
}

// delays writes the delays that decide whether the test fails. If there are none, it says so, but only if that is
// certain: the run must have had the conditions of the baseline (f.Usual), and the search must not have been
// interrupted before the run that lists the delays (f.Undescribed).
func (f Finding) delays(b *strings.Builder) {
	switch {
	case len(f.Delays) > narrative.MaxDelays:
		fmt.Fprintf(b, "goroutines were delayed at %d places; few of them matter\n", len(f.Delays))
	case len(f.Delays) == 1:
		writeDelays(b, "it fails when a goroutine is delayed:", f.Delays)
	case len(f.Delays) > 1:
		writeDelays(b, fmt.Sprintf("it fails when goroutines are delayed at %d places:", len(f.Delays)), f.Delays)
	case f.File != "" && f.Usual() && !f.Loop.isOnlyInPlainGo() && !f.Undescribed:
		b.WriteString("no goroutine has to be delayed for it\n")
	}
	if len(f.PassesWith) > 0 {
		writeDelays(b, cmp.Or(f.PassingSubtest, "it")+" passes when a goroutine is delayed:", f.PassesWith)
	}
}

func writeDelays(b *strings.Builder, title string, delays []narrative.Delay) {
	fmt.Fprintln(b, title)
	var shown []string
	for _, d := range delays {
		if d.FileOperation != "" {
			d.Text += "  (" + d.FileOperation + ")"
		}
		fmt.Fprintf(b, "  %s  %s %s  %s  %s\n", d.Goroutine, d.When, d.Place, d.Text, duration(d))
		if d.File == "" || slices.Contains(shown, d.String()) {
			continue
		}
		shown = append(shown, d.String())
		fmt.Fprintf(b, "    the line is in %s, in %s", origin(d.Origin), d.Function)
		separator := ", called from "
		for _, caller := range d.Callers {
			fmt.Fprintf(b, "%s%s at %s", separator, caller.Function, caller.Place)
			separator = ", from "
		}
		b.WriteString("\n")
		if len(delays) <= maxExcerpts {
			for _, line := range d.Excerpt {
				fmt.Fprintf(b, "    %s\n", line)
			}
		}
	}
}

// duration says for how long a goroutine is delayed.
func duration(d narrative.Delay) string {
	switch {
	case d.When == "from": // the goroutine has a low priority from this line on
		return "runs only while no other can"
	case d.Deadline:
		return narrative.UntilDeadline(d.Stall)
	case d.Timers:
		return fmt.Sprintf("while timers fire, for at most %v", d.Stall)
	}
	return "until no other can run"
}

func origin(o narrative.Origin) string {
	switch o {
	case narrative.Dependency:
		return "a dependency"
	case "":
		return "the standard library"
	default:
		return "the " + string(o)
	}
}

func writeSteps(b *strings.Builder, title string, steps []narrative.Step) {
	if len(steps) == 0 {
		return
	}
	fmt.Fprintln(b, title)
	table := tabwriter.NewWriter(b, 0, 0, 2, ' ', 0)
	for _, s := range slices.CompactFunc(slices.Clone(steps), sameText) {
		text := strings.ReplaceAll(s.Text, "\t", " ")
		if len(s.Notes) > 0 {
			text += "  (" + strings.Join(s.Notes, "; ") + ")"
		}
		fmt.Fprintf(table, "  %s\t%s\t%s\n", s.Goroutine, s.Place, strings.TrimSpace(text))
	}
	table.Flush()
}

// sameText reports whether two steps have the same text in a report. That happens because one call of a library may
// synchronise many times.
func sameText(a, b narrative.Step) bool {
	return a.Goroutine == b.Goroutine && a.Place == b.Place && slices.Equal(a.Notes, b.Notes)
}
