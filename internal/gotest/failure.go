package gotest

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/control"
	"github.com/windtunnel/windtunnel/internal/program"
	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/overlay"
)

var (
	raceFrame  = regexp.MustCompile(`(?m)^  (\S.*)\(\)\n      (\S+):(\d+)`)
	stackFrame = regexp.MustCompile(`(?m)^(\S.*)\(.*\)\n\t(\S+):(\d+)`)
	waiting    = regexp.MustCompile(`^\d+ (?:gp=\S+ m=\S+ (?:mp=\S+ )?)?\[([^],(]*[^],( ])`)
	assertion  = regexp.MustCompile(`^\s+(\S+\.go):(\d+): ?(.*)$`)
)

const (
	noEnd       = "the test does not end" // the key of a run that was ended from outside
	raceWarning = "WARNING: DATA RACE"
	quitSignal  = "SIGQUIT: quit" // the Go runtime prints it before the stacks of all goroutines
	// leftBehind marks where the stacks of overlay.Result.Left begin. The test may have printed others before.
	leftBehind = "windtunnel: goroutines that the test has left behind:"
)

// Details are the records that come with some failures. At most one is set.
type Details struct {
	Program   *program.Finding      `json:"-"`                    // a program of package sim/ops has failed
	Store     *control.StoreFailure `json:"store,omitempty"`      // cluster.Store has
	EndedNode string                `json:"ended_node,omitempty"` // its program has exited unexpectedly, or crashed
}

// failure finds out from a test's output why it failed.
func (t Test) failure(r overlay.Result) (*explore.Failure, Details) {
	ended, output := control.CutEnded(string(r.Output))
	at, output := control.CutFailed(colorCode.ReplaceAllString(output, ""))
	f := &explore.Failure{Step: r.Steps, At: cmp.Or(at, r.Virtual)}
	if t.Programs {
		output = program.WithoutInternals(output)
	}
	if brokenInvariant(f, output) || t.brokenAssertion(f, r) {
		return f, Details{}
	}
	if ended != nil {
		t.nodeFailure(f, *ended)
		return f, Details{EndedNode: ended.Node}
	}
	if found := t.programFailure(f, r, output); found != nil {
		return f, Details{Program: found}
	}
	t.ordinaryFailure(f, r, output)
	store, message := control.CutStoreFailure(f.Message)
	if store != nil { // one line of the test has them all
		f.Key, f.Message = f.Key+": "+store.Name(), message
	}
	return f, Details{Store: store}
}

func (t Test) ordinaryFailure(f *explore.Failure, r overlay.Result, output string) {
	switch {
	case r.Spinning:
		report := following(output, quitSignal)
		f.Key, f.Message, f.Blocked = noEnd, "a goroutine never waits for another one", true
		if function, line, ok := t.firstFrame(stackFrame, report); ok {
			f.Function, f.Message = function, f.Message+"; it runs at "+line
		}
		if _, stack, ok := strings.Cut(report, "\ngoroutine "); ok {
			stack, _, _ = strings.Cut(stack, "\n\n")
			f.Stack = clip("goroutine "+stack, 30)
		}
	case r.Exhausted:
		t.stacks(f, outOfSteps, "the test does not end; its goroutines:", output)
	case r.TimedOut:
		f.Key, f.Message, f.Blocked = noEnd, cmp.Or(lastLines(output, 10), "it prints nothing"), true
	case strings.Contains(output, raceWarning):
		t.race(f, output)
	case strings.Contains(output, "found unexpected goroutines"): // by go.uber.org/goleak
		report := following(output, "found unexpected goroutines")
		t.locate(f, leak, stackFrame, report)
		f.Message = "goroutines are left" + clip(report, 20)
	case strings.Contains(output, "deadlock: all goroutines in bubble are blocked"):
		t.stacks(f, deadlock, "no goroutine can continue:", output)
	default:
		if !t.ginkgoFailure(f, output) && !t.crash(f, output) {
			t.assertion(f, output)
		}
	}
}

// race describes the first data race in an output.
func (t Test) race(f *explore.Failure, output string) {
	report := following(output, raceWarning)
	t.locate(f, dataRace, raceFrame, report)
	f.Message = "data race" + clip(report, 40)
}

// locate names a failure after the first place outside of the standard library.
func (t Test) locate(f *explore.Failure, s symptom, frames *regexp.Regexp, stack string) {
	function, line, _ := t.firstFrame(frames, stack)
	f.Function = function
	s.name(f, line)
}

// firstFrame returns the innermost function of a stack that is outside of the standard library, and its line.
func (t Test) firstFrame(frames *regexp.Regexp, stack string) (function, line string, ok bool) {
	for _, frame := range frames.FindAllStringSubmatch(stack, -1) {
		if !t.Package.standard(frame[2]) {
			return shortFunction(frame[1]), t.Package.relative(frame[2]) + ":" + frame[3], true
		}
	}
	return "", "", false
}

// maxWaiting is how many places a deadlock names.
const maxWaiting = 10

// stacks describes a failure by the places at which goroutines are. It is named after that of the test itself, if the
// test is among them.
func (t Test) stacks(f *explore.Failure, s symptom, message, output string) {
	s.name(f, "")
	var places []string
	times := map[string]int{}
	for _, g := range t.stopped(output) {
		if f.Stack == "" || strings.Contains(g.stack, "testing.tRunner") {
			f.Function, f.Stack = g.function, g.stack
			s.name(f, g.line)
		}
		place := fmt.Sprintf("%s is at %s (%s)", g.function, g.line, g.state)
		times[place]++
		if times[place] == 1 {
			places = append(places, place)
		}
	}
	lines := []string{message}
	for i, place := range places {
		if i == maxWaiting {
			lines = append(lines, fmt.Sprintf("and at %d other places", len(places)-i))
			break
		}
		if n := times[place]; n > 1 {
			place = fmt.Sprintf("%d times: %s", n, place)
		}
		lines = append(lines, place)
	}
	f.Message = strings.Join(lines, "\n")
}

// stopped is a goroutine whose stack the runtime has printed.
type stopped struct {
	function, line string // the innermost outside of the standard library
	state          string // such as "chan receive"
	stack          string
}

// stopped returns the goroutines in an output, without those of package testing and of the runtime.
func (t Test) stopped(output string) []stopped {
	var all []stopped
	for _, goroutine := range strings.Split(output, "\n\n") {
		_, after, ok := strings.Cut(goroutine, "goroutine ")
		state := waiting.FindStringSubmatch(after)
		if !ok || state == nil {
			continue
		}
		if function, line, ok := t.firstFrame(stackFrame, after); ok {
			all = append(all, stopped{function, line, state[1], "goroutine " + strings.TrimSpace(after)})
		}
	}
	return all
}

// maxReplay is how long the replay of a test may take. The search measures each test, a replay does not.
const maxReplay = 5 * time.Minute

// ForReplay returns the test with the settings that reproduce a failure. It runs the test once, as a search does first,
// to find out whether it generates programs or starts nodes.
func (t Test) ForReplay(ctx context.Context, file explore.File) Test {
	s := symptomOf(CauseOf(file))
	t.Timeout, t.EndsAll, t.MaxSteps = maxReplay, s == leak, spareSteps+100*file.Steps
	t.Programs, t.firstModel = false, hasFirstModel(file)
	t.secondModel = t.firstModel || file.Config[model.Name] == "2"
	probe, err := t.startOrdinary(ctx, t.runOf(0, choice.Schedule{}), choice.NewReplayer(nil, nil))
	if err == nil { // otherwise the replay has the error, too
		t.Programs, t.Cluster = playsPrograms(probe), startsNodes(probe)
	}
	if t.Programs {
		t.MaxSteps = maxProgramSteps
	}
	if s == outOfSteps {
		t.MaxSteps = file.Steps
	}
	return t
}

// leak is the failure of a test that passes, but leaves goroutines behind.
func (t Test) leak(r overlay.Result) *explore.Failure {
	goroutines := "a goroutine is"
	if r.Left > 1 {
		goroutines = fmt.Sprintf("%d goroutines are", r.Left)
	}
	f := &explore.Failure{Step: r.Steps, At: r.Virtual}
	t.stacks(f, leak, "the test passes, but "+goroutines+" still there 10s later:",
		following(string(r.Output), leftBehind))
	return f
}

// left returns where the goroutines are that a test has left behind, each place once.
func (t Test) left(r overlay.Result) []string {
	var places []string
	for _, g := range t.stopped(following(string(r.Output), leftBehind)) {
		if place := g.function + " at " + g.line; !slices.Contains(places, place) {
			places = append(places, place)
		}
	}
	return places
}

// crash reports whether the output has a panic or a fatal error, and describes it.
func (t Test) crash(f *explore.Failure, output string) bool {
	lines := strings.Split(output, "\n")
	for i, line := range lines {
		if !strings.HasPrefix(line, "panic: ") && !strings.HasPrefix(line, "fatal error: ") {
			continue
		}
		f.Message = line
		rest := strings.Join(lines[i:], "\n")
		_, stack, _ := strings.Cut(rest, "\ngoroutine ")
		stack, _, _ = strings.Cut(stack, "\n\n")
		if at := strings.LastIndex(stack, "\npanic("); at >= 0 { // above it is what recovered the panic
			stack = stack[at+1:]
		}
		kind, _, _ := strings.Cut(line, ":")
		t.locate(f, symptom(kind), stackFrame, stack)
		f.Stack = clip("goroutine "+stack, 30)
		return true
	}
	return false
}

// assertion describes the last line that the test has reported, or its last failed subtest if there is one.
func (t Test) assertion(f *explore.Failure, output string) {
	f.Key, f.Message = "the test fails", lastLines(output, 10)
	lines := innermost(strings.Split(output, "\n"))
	for i := len(lines) - 1; i >= 0; i-- {
		found := assertion.FindStringSubmatch(lines[i])
		if found == nil {
			continue
		}
		folder := t.Package.relative(filepath.Join(t.Package.Folder, found[1]))
		f.Key = path.Clean(folder) + ":" + found[2]
		f.Message = found[3]
		for _, more := range lines[i+1:] { // a message of several lines is indented
			if !strings.HasPrefix(more, "        ") {
				break
			}
			f.Message += "\n" + strings.TrimSpace(more)
		}
		return
	}
}

// innermost returns what the last of the most deeply nested tests that failed has reported, or all lines if it has
// reported nothing. A test can log more after its subtests have ended.
func innermost(lines []string) []string {
	start, indent := 0, -1
	for i, line := range lines {
		text := strings.TrimLeft(line, " ")
		if at := len(line) - len(text); at >= indent && strings.HasPrefix(text, "--- FAIL: ") {
			start, indent = i+1, at
		}
	}
	end := start
	for end < len(lines) && strings.HasPrefix(lines[end], strings.Repeat(" ", indent+4)) {
		end++
	}
	if indent < 0 || end == start {
		return lines
	}
	return lines[start:end]
}

// following returns what follows the first mark in a text.
func following(text, mark string) string {
	_, rest, _ := strings.Cut(text, mark)
	return rest
}

func clip(text string, lines int) string {
	all := strings.Split(text, "\n")
	if len(all) > lines {
		return strings.Join(all[:lines], "\n") + "\n..."
	}
	return text
}

func lastLines(text string, lines int) string {
	all := strings.Split(strings.TrimRight(text, "\n"), "\n")
	return strings.Join(all[max(0, len(all)-lines):], "\n")
}
