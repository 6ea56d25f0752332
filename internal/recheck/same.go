package recheck

import (
	"regexp"
	"strings"

	"github.com/windtunnel/windtunnel/internal/findings"
	"github.com/windtunnel/windtunnel/internal/gotest/verdict"
	"github.com/windtunnel/windtunnel/sim/explore"
)

var (
	lineInKey = regexp.MustCompile(`:\d+\b`)
	fileInKey = regexp.MustCompile(`\S+\.go:`)
)

// same reports whether two versions of the code have the same failure. An edit may have changed one of its file, its
// line and the wording of its message.
func same(a, b explore.FileFailure) bool {
	if a.Key == b.Key || a.Invariant || b.Invariant {
		return a.Key == b.Key
	}
	causeOf := func(f explore.FileFailure) *explore.Failure { return verdict.CauseOf(explore.File{Failure: f}) }
	if (verdict.Stored{Failure: causeOf(a)}).IsExit(causeOf(b)) {
		return true
	}
	equalWithout := func(part *regexp.Regexp) bool {
		return part.ReplaceAllString(a.Key, "") == part.ReplaceAllString(b.Key, "")
	}
	return a.Function == b.Function && wording(a.Message) == wording(b.Message) &&
		(equalWithout(lineInKey) || equalWithout(fileInKey))
}

// wording returns the wording of the first line of a message that has words. Libraries of assertions begin with a
// position.
func wording(message string) string {
	for line := range strings.Lines(message) {
		if words := findings.Wording(line); words != "" {
			return words
		}
	}
	return ""
}
