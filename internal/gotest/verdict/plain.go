package verdict

import (
	"path"
	"regexp"
	"strings"

	"github.com/windtunnel/windtunnel/internal/findings"
	"github.com/windtunnel/windtunnel/internal/gotest"
	"github.com/windtunnel/windtunnel/internal/program"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// PlainRun is a run of plain go test, by which a failure is confirmed. Its toolchain is not patched, so it has no
// records. Its output is searched for a failure that is known already, and never names a new one.
type PlainRun struct {
	Passed, TimedOut bool
	Output           string
}

var (
	dumpBegins = regexp.MustCompile(`(?m)^(panic|fatal error): `)
	raceFrame  = regexp.MustCompile(`(?m)^  (\S.*)\(\)\n      (\S+):(\d+)`)
)

// dumpIn returns the last report of a crash in a text.
func dumpIn(text string) (dump string, ok bool) {
	all := dumpBegins.FindAllStringIndex(text, -1)
	if all == nil {
		return "", false
	}
	return text[all[len(all)-1][0]:], true
}

// Shows reports whether the run has failed with a cause.
func (r PlainRun) Shows(p gotest.Package, cause *explore.Failure) bool {
	if r.Passed {
		return false
	}
	j, output := judge{pkg: p}, gotest.WithoutColors(r.Output)
	if found, ok := program.FirstFinding([]byte(output)); ok && j.findingFailure(found).Same(cause) {
		return true
	}
	switch s := SymptomOf(cause); {
	case s == Deadlock, s == OutOfSteps: // there, most deadlocks are tests that do not end
		return r.TimedOut || strings.Contains(output, "all goroutines are asleep") ||
			strings.Contains(output, "all goroutines in bubble are blocked") ||
			strings.Contains(output, "main bubble goroutine has exited")
	case s == DataRace:
		_, report, _ := strings.Cut(output, raceWarning)
		return j.locate(DataRace, framesOf(report, raceFrame)).Same(cause)
	case s == Leak:
		return strings.Contains(output, "found unexpected goroutines") // by goleak
	case s == LostSlot:
		return Logged([]byte(output), strings.TrimPrefix(cause.Key, string(s)+" at "))
	case s == Exits:
		_, printed, _ := strings.Cut(cause.Message, "\n")
		return !r.TimedOut && findings.Wording(gotest.LastLines(output, 1)) == findings.Wording(gotest.LastLines(printed, 1))
	case s.crash():
		dump, ok := dumpIn(output)
		return ok && j.crash(dump).Same(cause)
	}
	return Logged([]byte(output), cause.Key)
}

// Logged reports whether an output has a message from the line that is the key of a failed check.
func Logged(output []byte, key string) bool {
	file, line, ok := findings.Position(&explore.Failure{Key: key})
	return ok && strings.HasPrefix(key, file) &&
		regexp.MustCompile(`[\s/]`+regexp.QuoteMeta(path.Base(file))+":"+line+`(: |:?\n| @ )`).Match(output)
}
