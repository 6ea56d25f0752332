package explain

import (
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/base/screen"
	"github.com/windtunnel/windtunnel/internal/base/textfmt"
)

// briefGroup adds the message and the cause of a finding of `windtunnel races` to a short report. A service often has
// several findings, and the HTML page of each finding has all its statements. So the short report keeps only the
// requests, the table cells that differ, and the racing statements.
func (f Finding) briefGroup(b *block) {
	const maxLines, maxRacing = 7, 4
	b.addClipped(maxLines, func(w *strings.Builder) {
		for _, line := range joinOrders(strings.Split(f.BriefMessage(), "\n")) {
			switch {
			case strings.HasPrefix(line, "the response to ") && strings.Contains(f.Message, "\ntable "):
			case strings.HasPrefix(line, "request ") || strings.HasPrefix(line, " "): // a request, or its error
				indent(w, textfmt.Clip(line, b.width-2))
			default:
				indent(w, line)
			}
		}
	})
	b.addClipped(maxOutputLines, f.writeAlsoIn)
	b.addClipped(3*maxRacing+3, f.Statements.Essential(maxRacing).Print)
	b.add(screen.Plain, f.Remark)
}

// isFaultFreeRace reports whether `windtunnel races` has found the failure without a fault or a crash, so that the
// order of the database statements explains it.
func (f Finding) isFaultFreeRace() bool {
	return f.Curl != "" && f.Statements != nil && f.EndedNode == "" && f.Note == "" && !f.Inexact && !f.showsSteps()
}

// joinOrders merges the lines that name the same difference from several serial orders.
func joinOrders(lines []string) (joined []string) {
	const separator = " in the order "
	for _, line := range lines {
		difference, order, ok := strings.Cut(line, separator)
		at := slices.IndexFunc(joined, func(l string) bool { return strings.HasPrefix(l, difference+separator) })
		if ok && at >= 0 {
			joined[at] += " or " + order
		} else {
			joined = append(joined, line)
		}
	}
	return joined
}
