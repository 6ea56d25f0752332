package compare

import (
	"fmt"
	"strings"

	"github.com/windtunnel/windtunnel/internal/loadtest/export"
	"github.com/windtunnel/windtunnel/internal/loadtest/results"
)

// Undecided says why a run has no verdict, so that its figures say little about the target. It is empty if the run has
// one.
func Undecided(d *results.Document) string {
	verdict := export.Verdict(d)
	if verdict == "passed" || verdict == "failed" {
		return ""
	}
	text := fmt.Sprintf("the run has no verdict (%s, exit code %d)", strings.ToLower(d.State), d.ExitCode)
	for _, t := range d.Thresholds {
		if t.Crossed && t.Meaning != "" {
			return text + ": " + t.Meaning
		}
	}
	return text
}
