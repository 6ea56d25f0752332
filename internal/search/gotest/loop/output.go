package loop

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/windtunnel/windtunnel/internal/search/gotest"
	"github.com/windtunnel/windtunnel/internal/search/gotest/verdict"
)

// maxOutput is how many bytes of the output of a process are kept.
const maxOutput = 32 << 20

// tail keeps the end of an output.
type tail struct{ text []byte }

func (t *tail) Write(data []byte) (int, error) {
	if len(t.text) > maxOutput {
		t.text = slices.Delete(t.text, 0, maxOutput/2)
	}
	t.text = append(t.text, data...)
	return len(data), nil
}

func (t *tail) Reset()         { t.text = nil }
func (t *tail) String() string { return string(t.text) }

var (
	// framing matches a line with which go test starts, continues or ends a test, and captures the top-level test.
	framing  = regexp.MustCompile(`^(?:=== (?:RUN|CONT|NAME) +|--- (?:PASS|FAIL|SKIP): )([^/\s]*)`)
	skipLine = regexp.MustCompile(`--- SKIP: (\S+)`)
)

// read returns what the output of a process says about the test. The process is one of the loop, which repeats a test
// with ordinary go test. It may have run the test several times, in rounds. succeeded reports that its exit code was 0.
func (t Test) read(m Mode, output string, succeeded bool) (e Ended) {
	if m.IsPlain() {
		return t.readPlain(output, succeeded)
	}
	name := t.Name
	if t.Package.Ginkgo {
		name = t.topLevelName()
	}
	if m.WholePackage {
		if t.runsLast(output) {
			// Lost says why the last round has no result.
			e.Lost = "the process has ended during the test: " + gotest.LastLines(output, 1)
		}
		output, succeeded = t.ownPart(output, name)
	}
	e.Passed = strings.Count(output, "--- PASS: "+name+" (")
	e.skippedRounds = strings.Count(output, "--- SKIP: "+name+" (")
	if t.Package.Ginkgo {
		if _, completed, ok := gotest.CountSpecs([]byte(output)); ok && completed == 0 {
			e.Passed = 0
		}
	}
	for _, skip := range skipLine.FindAllStringSubmatch(output, -1) {
		e.Skipped = append(e.Skipped, skip[1])
	}
	e.Skipped = slices.Compact(slices.Sorted(slices.Values(e.Skipped)))
	if succeeded && !strings.Contains(output, "\n--- FAIL: "+name+" (") { // TestMain may ignore the result.
		return e
	}
	// The failing round is the last one, unless a data race was reported earlier: a race between two rounds fails
	// neither of them.
	before, _, _ := strings.Cut(output, raceWarning)
	begins := max(strings.LastIndex(before, "=== RUN   "+t.topLevelName()+"\n"), 0)
	e.Passed, e.Output = strings.Count(output[:begins], "--- PASS: "+name+" ("), output[begins:]
	e.Failure = verdict.PlainRun{Output: e.Output}.Failure(t.Package)
	return e
}

// readAborted is like Test.read, for a process that the loop has ended at its time limit.
func (t Test) readAborted(m Mode, output string, limit time.Duration) Ended {
	before, stacks, dumped := strings.Cut(output, "SIGABRT: abort\n")
	if !dumped { // The test has caught the signal, which may have made it fail.
		before = ""
	}
	if m.WholePackage && !m.IsPlain() {
		// Other tests have used some of the time, so the timeout does not show that this test hangs.
		e := t.read(m, before, false)
		e.Lost = ""
		return e
	}
	return t.read(m, fmt.Sprintf("%s\npanic: test timed out after %v\n%s", before, limit, stacks), false)
}

// readSignaled is like Test.read, for a process that has died by a signal. That is a failure, as under go test. Only
// SIGKILL may be the fault of the loop: the kernel sends it when the loop's processes need too much memory.
func (t Test) readSignaled(m Mode, output string, signal syscall.Signal) Ended {
	e := t.read(m, fmt.Sprintf("%ssignal: %v\n", output, signal), false)
	isExit := e.Failure != nil && verdict.SymptomOf(e.Failure) == verdict.Exits
	if signal == syscall.SIGKILL && (isExit || m.IsPlain()) {
		e.Failure, e.Failures = nil, withoutExits(e.Failures)
		e.Lost = "the process was killed, perhaps for lack of memory"
	}
	return e
}

func hasBegun(output string) bool { return strings.Contains(output, "=== RUN ") }

// runsLast reports whether the output of all tests ends while this test runs.
func (t Test) runsLast(output string) (runs bool) {
	for line := range strings.Lines(output) {
		if parts := framing.FindStringSubmatch(line); parts != nil {
			runs = parts[1] == t.topLevelName() && strings.HasPrefix(line, "===")
		}
	}
	return runs && !strings.Contains(output, ": "+t.topLevelName()+" (")
}

const raceWarning = "WARNING: DATA RACE"

// ownPart extracts the output of the named test from the output of all tests. succeeded reports that the output shows
// no failure of that test.
func (t Test) ownPart(output, name string) (own string, succeeded bool) {
	var b strings.Builder
	current := ""
	for line := range strings.Lines(output) {
		if parts := framing.FindStringSubmatch(line); parts != nil {
			current = parts[1]
		}
		if current == t.topLevelName() {
			b.WriteString(line)
		}
	}
	own = b.String()
	before, _, failed := strings.Cut(output, "--- FAIL: "+name+" (")
	// The race detector prints its report at once, so the report may be within the output of another parallel test.
	if at := strings.LastIndex(before, raceWarning); failed && at >= 0 && !strings.Contains(own, raceWarning) &&
		strings.Contains(own, "race detected during") {
		report, _, _ := strings.Cut(before[at:], "\n==========")
		own += report
	}
	// A crash of another goroutine fails no test, but its stack may name the test that has started it.
	if at := max(strings.LastIndex(output, "\npanic: "), strings.LastIndex(output, "\nfatal error: ")); at >= 0 {
		_, stacks, _ := strings.Cut(output[at:], "\ngoroutine ")
		first, _, _ := strings.Cut(stacks, "\n\n")
		if !failed && !strings.HasSuffix(output, "PASS\n") && !strings.HasSuffix(output, "FAIL\n") &&
			regexp.MustCompile(`\.`+regexp.QuoteMeta(t.topLevelName())+`[.( ]`).MatchString(first) {
			return output[at+1:], false
		}
	}
	return own, !failed
}
