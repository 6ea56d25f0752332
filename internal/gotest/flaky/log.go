package flaky

import (
	"cmp"
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/gotest/verdict"
)

// CI systems put times, job names and colors before the lines of go test, so no pattern is anchored at the beginning.
var (
	escapes = regexp.MustCompile("(?:\x1b|\\^\\[)\\[[0-9;]*[A-Za-z]|\x1b_[^\a]*\a")

	startLine   = regexp.MustCompile(`=== (?:RUN|CONT|NAME) +(Test\S*)`)
	resultLine  = regexp.MustCompile(`--- (FAIL|PASS|SKIP): (Test\S*)`)
	summaryLine = regexp.MustCompile(`=== FAIL: (\S+) (Test\S*) \(`) // of gotestsum
	packageLine = regexp.MustCompile(`(?:FAIL|ok)\s+(\w[\w./~-]*)\s+(?:\d+\.\d+s|\(cached\))`)
	runningLine = regexp.MustCompile(`\s(Test\S*) \(\d[\dhms.]*\)$`) // after "running tests:"

	messageLine = regexp.MustCompile(`([\w.+-]+\.go):(\d+):(?: (.*))?$`)
	frameLine   = regexp.MustCompile(`([\w.+-]+\.go):(\d+)(?: \+0x.*)?$`)
	testFrame   = regexp.MustCompile(`\w\.(Test[\pL\pN_]*)(?:[.(]| in goroutine)`)
	libraryFile = regexp.MustCompile(`/src/(?:[a-z0-9]+/)+[\w.]+\.go:|_testmain\.go`)
	stackLine   = regexp.MustCompile(`goroutine \d+ .*\[.*\]:`)
)

// maxClues is the number of lines that are kept of a test.
const maxClues = 1000

// parseLog returns the innermost tests that have failed in the output of go test, with or without -v and -json.
func parseLog(text string) (targets []Target) {
	streams := map[string]*stream{} // With -json, packages print at the same time. Text has the key "".
	for line := range strings.Lines(text) {
		var event struct{ Action, Package, Test, Output string }
		at := strings.Index(line, `{"`)
		if at < 0 || json.Unmarshal([]byte(line[at:]), &event) != nil || event.Action == "" {
			event.Package, event.Test, event.Output = "", "", line
		}
		if streams[event.Package] == nil {
			streams[event.Package] = &stream{clues: map[string][]clue{}}
		}
		s := streams[event.Package]
		if strings.HasPrefix(event.Test, "Test") {
			s.current = event.Test
			if event.Action == "fail" {
				s.fail(event.Test)
			}
		}
		s.read(event.Output)
	}
	for _, path := range slices.Sorted(maps.Keys(streams)) {
		streams[path].endPackage(path)
		targets = append(targets, streams[path].targets...)
	}
	return distinct(targets)
}

// distinct merges the failures of one test. The summary of gotestsum repeats them without their import path.
func distinct(all []Target) (targets []Target) {
	for _, t := range all {
		at := slices.IndexFunc(targets, func(o Target) bool {
			return o.Test == t.Test && (o.Package == t.Package || o.Package == "" || t.Package == "")
		})
		if at >= 0 {
			targets[at].Package = cmp.Or(targets[at].Package, t.Package)
			targets[at].clues = append(targets[at].clues, t.clues...)
		} else if len(targets) <= maxTargets {
			targets = append(targets, t)
		}
	}
	return targets
}

// A stream is the output of packages that print one after the other.
type stream struct {
	targets []Target

	// These are about the package whose last line has not come yet.
	current string // the test that prints
	failed  []string
	clues   map[string][]clue // by test; those of a crash or a data race may have none
	section verdict.Symptom   // what the stacks that follow show
	stacks  int               // that this section has had
	located bool              // the latest stack has had its line outside of the standard library
	suspect string            // the first test on a stack of a crash
}

func (s *stream) fail(test string) {
	if len(s.failed) <= 10*maxTargets && !slices.Contains(s.failed, test) {
		s.failed = append(s.failed, test)
	}
}

// maxLine is the number of bytes of a line that are looked at.
const maxLine = 1000

// find is FindStringSubmatch for a line that has a text. Most lines have none of them, which is much quicker to see.
func find(pattern *regexp.Regexp, line, text string) []string {
	if !strings.Contains(line, text) {
		return nil
	}
	return pattern.FindStringSubmatch(line)
}

func (s *stream) read(line string) {
	line = strings.TrimRight(line[:min(len(line), maxLine)], " \r\n")
	if strings.ContainsAny(line, "\x1b^") {
		line = escapes.ReplaceAllString(line, "")
	}
	if m := find(startLine, line, "=== "); m != nil {
		s.current, s.section, s.suspect = m[1], "", ""
	} else if m := find(resultLine, line, "--- "); m != nil {
		s.current, s.section, s.suspect = m[2], "", ""
		if m[1] == "FAIL" {
			s.fail(m[2])
		} else if !slices.Contains(s.failed, m[2]) {
			s.current = ""
			delete(s.clues, m[2])
		}
	} else if m := find(summaryLine, line, "=== FAIL"); m != nil {
		s.current, s.section = m[2], ""
		s.fail(m[2])
	} else if m := find(messageLine, line, ".go:"); m != nil {
		s.note(s.current, clue{file: m[1], line: m[2], message: strings.TrimSpace(m[3])})
		if strings.Contains(m[3], "found unexpected goroutines") { // goleak
			s.section = verdict.Leak
		}
	} else if m := find(packageLine, line, "FAIL"); m != nil {
		s.endPackage(m[1])
	} else if find(packageLine, line, "ok ") != nil {
		s.section, s.suspect = "", ""
		s.endPackage("")
	} else {
		s.readStacks(line)
	}
}

// readStacks reads a line that may belong to a crash, a timeout or a data race.
func (s *stream) readStacks(line string) {
	has := func(text string) bool { return strings.Contains(line, text) }
	switch {
	case has("panic: test timed out"), has("all goroutines are asleep"):
		s.section, s.stacks = verdict.Deadlock, 0
	case has("panic: "), has("fatal error: "):
		s.section, s.stacks, s.located = verdict.Panics, 0, false
	case has("WARNING: DATA RACE"):
		s.section, s.located = verdict.DataRace, false
	case s.section == "":
	case s.section == verdict.DataRace && has("Previous "):
		s.located = false
	case s.section == verdict.DataRace && (has("created at:") || has("==========")):
		s.section = ""
	case find(stackLine, line, "goroutine ") != nil:
		s.stacks++
	default:
		s.readFrame(line)
	}
}

// readFrame notes the lines that the key of a finding may have: the innermost one of a crash or of a racing access,
// and any at which a goroutine waits.
func (s *stream) readFrame(line string) {
	if m := find(runningLine, line, "Test"); m != nil && s.section == verdict.Deadlock && s.stacks == 0 {
		s.fail(m[1])
	}
	if m := find(testFrame, line, ".Test"); m != nil && m[1] != "TestMain" {
		s.suspect = cmp.Or(s.suspect, m[1])
	}
	waits := s.section == verdict.Deadlock || s.section == verdict.Leak
	if m := find(frameLine, line, ".go:"); m != nil && (waits || !s.located) {
		s.note("", clue{symptom: s.section, file: m[1], line: m[2]})
		s.located = !libraryFile.MatchString(line)
	}
}

// note keeps the first and the last clues of a test.
func (s *stream) note(test string, c clue) {
	if test == "" && (c.symptom == "" || slices.Contains(s.clues[""], c)) {
		return
	}
	if len(s.clues[test]) == maxClues {
		s.clues[test] = slices.Delete(s.clues[test], maxClues/2, maxClues*3/4)
	}
	s.clues[test] = append(s.clues[test], c)
}

// endPackage turns the failed tests into targets. A crash in another goroutine than the test's has no line "--- FAIL".
func (s *stream) endPackage(path string) {
	crashed := s.stacks > 0 && (s.section == verdict.Panics || s.section == verdict.Deadlock && len(s.failed) == 0)
	if s.suspect == "" || s.suspect == topOf(s.current) {
		s.suspect = s.current
	}
	if crashed && s.suspect != "" {
		s.fail(s.suspect)
	}
	for _, test := range s.failed {
		if slices.ContainsFunc(s.failed, func(other string) bool { return strings.HasPrefix(other, test+"/") }) {
			continue
		}
		clues := slices.Concat(s.clues[test], s.clues[""])
		if top := topOf(test); top != test { // A subtest may use the T of its suite.
			clues = append(clues, s.clues[top]...)
		}
		s.targets = append(s.targets, Target{Package: path, Test: test, logged: true, clues: clues})
	}
	*s = stream{targets: distinct(s.targets), clues: map[string][]clue{}}
}
