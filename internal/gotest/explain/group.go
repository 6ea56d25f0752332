package explain

import (
	"fmt"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/gotest"
	"github.com/windtunnel/windtunnel/internal/gotest/narrative"
)

// delayedLines identifies the lines at which goroutines must be delayed for a finding, or to make its test pass. It is
// empty if the finding is shown by itself.
func (f Finding) delayedLines() string {
	if !f.Counts() || f.Remark != "" || len(f.Machines) > 0 || f.Statements != nil || !f.Usual() ||
		len(f.Delays) > narrative.MaxDelays {
		return ""
	}
	var lines []string
	for i, d := range slices.Concat(f.Delays, f.PassesWith) {
		if d.File == "" {
			return ""
		}
		line := fmt.Sprint(f.Module, " ", i < len(f.Delays), " ", d.When, " ", d.Place)
		if d.Origin == narrative.Dependency && len(d.Callers) > 0 { // Unrelated code may share a line of a library.
			line += " " + d.Callers[0].String()
		}
		lines = append(lines, line)
	}
	slices.Sort(lines)
	return strings.Join(slices.Compact(lines), "\n")
}

// Group orders findings so that those which need a delay at the same lines follow the first of them, and numbers these
// groups in Finding.Group. Otherwise it keeps their order.
func Group(findings []Finding) []Finding {
	var groups [][]Finding
	index := map[string]int{}
	for _, f := range findings {
		lines := f.delayedLines()
		if at, ok := index[lines]; ok && lines != "" {
			groups[at] = append(groups[at], f)
			continue
		}
		index[lines] = len(groups)
		groups = append(groups, []Finding{f})
	}
	number := 0
	for _, group := range groups {
		if len(group) > 1 {
			number++
			for i := range group {
				group[i].Group = number
			}
		}
	}
	return slices.Concat(groups...)
}

// maxGroupedMessage is the number of lines of its message that a later finding of a group shows.
const maxGroupedMessage = 6

// Report returns the text of findings that Group has ordered. Only the first of a group describes the race.
func Report(findings []Finding) string {
	var b strings.Builder
	for i, f := range findings {
		switch {
		case f.Group == 0 || i == 0 || findings[i-1].Group != f.Group:
			fmt.Fprintf(&b, "\n%s", f.Text())
			continue
		case i == 1 || findings[i-2].Group != f.Group:
			b.WriteString("the same delay also decides these failures, which probably have the same cause:\n")
		}
		var member strings.Builder
		f.heading(&member)
		indent(&member, gotest.Clip(strings.Trim(f.Message, "\n"), maxGroupedMessage))
		f.alsoIn(&member)
		f.reproduction(&member)
		indent(&b, member.String())
	}
	return b.String()
}
