package search

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/base/textfmt"
	"github.com/windtunnel/windtunnel/internal/gotest/run"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// admit returns those of the examined tests that can be searched, and accounts for the others.
func (s *Engine) admit(examined []*candidate) (searched []Searched) {
	s.printf("%s", s.localhost.Notices())
	for _, c := range examined {
		test, b := c.test, *c.baseline
		s.tally.Add(b.Assertions)
		if len(b.Notes) > 0 {
			s.printf("%s wanted from outside: %s\n", test.ScenarioName(), strings.Join(b.Notes, ", "))
		}
		s.warn(b.Warnings)
		if b.Obstacle != run.NoObstacle {
			s.obstructed(test, b)
			continue
		}
		s.noteVacuous(test, b)
		test = b.Configure(test)
		test.EndsAll = b.EndsAll || s.Leaks && len(b.Left) > 0
		name := test.ScenarioName()
		s.tests[name], s.examined[name] = test, b
		if b.Found != nil {
			s.Recorder.Saw(explore.Ran{Scenario: name, Outcome: b.Found.Outcome})
			s.recordEarly(name, *b.Found)
		}
		if b.Found != nil && b.Steps == 0 { // no run has passed, so a search would have no limits
			s.reports = append(s.reports, explore.Report{Scenario: name})
			continue
		}
		searched = append(searched, Searched{
			Test: test, Took: b.Took, Alone: b.Alone, Sensitive: b.Sensitive,
			Before: s.memory[test.Package.Path].Tests[test.Name].Progress,
		})
	}
	return searched
}

// describeRepeats says how many of the examined tests are deterministic, and why that is not known of the others.
func describeRepeats(examined []*candidate) string {
	var repeat, differ, skipped, failing, unable int
	for _, c := range examined {
		switch b := c.baseline; {
		case b.Obstacle == run.Differs:
			differ++
		case b.Obstacle == run.Skips:
			skipped++
		case b.Obstacle == run.AlwaysFails, b.Found != nil && b.Steps == 0:
			failing++
		case b.Obstacle != run.NoObstacle:
			unable++
		default:
			repeat++
		}
	}
	var others []string
	for _, other := range []struct {
		count int
		state string
	}{{skipped, "skipped"}, {failing, "failing"}, {unable, "unable to run"}} {
		if other.count > 0 {
			others = append(others, fmt.Sprint(other.count, " ", other.state))
		}
	}
	if repeat+differ == 0 {
		return "no test was checked for determinism: " + strings.Join(others, ", ")
	}
	line := fmt.Sprintf("%d of %d tests repeat exactly", repeat, repeat+differ)
	if len(others) > 0 {
		line += "; not compared: " + strings.Join(others, ", ")
	}
	return line
}

// nameOf returns the name of a test for messages. That of a group is what --run selects.
func (s *Engine) nameOf(test Searchable) string {
	if s.Races != nil && test.Test != "" {
		return test.Test
	}
	return test.Name()
}

// noteVacuous says once for each remedy that a test passes although it has not found its server. It may have checked
// nothing.
func (s *Engine) noteVacuous(test run.Test, b run.Baseline) {
	if b.Remedy != "" && len(b.Skipped) == 0 && !slices.Contains(s.said, b.Remedy) {
		s.said = append(s.said, b.Remedy)
		s.printf("%s may check less than it should: %s (said only for the first such test)\n",
			test.ScenarioName(), b.Remedy)
	}
}

// warn prints each warning once in a search.
func (s *Engine) warn(warnings []string) {
	for _, warning := range warnings {
		if !slices.Contains(s.said, warning) {
			s.said = append(s.said, warning)
			s.printf("warning: %s\n", warning)
		}
	}
}

// withRemedy adds what a baseline knows about missing servers to a reason.
func withRemedy(reason string, b run.Baseline) string {
	if b.Remedy == "" {
		return reason
	}
	return reason + " (" + b.Remedy + ")"
}

// obstructed accounts for a test that cannot be searched, with the cause and the remedy.
func (s *Engine) obstructed(test run.Test, b run.Baseline) {
	excluded := searchableOf(test, b)
	excluded.Reason = b.Problem
	switch b.Obstacle {
	case run.Skips:
		s.skip(excluded, withRemedy(cmp.Or(b.Problem, noReason), b))
		return
	case run.TooSlow:
		excluded.Reason = withRemedy(b.Problem+", which is all that was left for it", b) +
			"; use a longer --for, or select it with --run"
	case run.Differs:
		excluded.Reason += "; it depends on something that is not simulated, such as another process or a file"
	case run.AlwaysFails:
		excluded.Reason = "it fails when it runs alone, under every schedule that was tried" + s.plainly(test, b) +
			": " + b.Problem
	default:
	}
	if b.OwnCluster && s.Races == nil {
		s.unchecked = append(s.unchecked, test.ScenarioName())
	}
	s.exclude(excluded)
}

// maxPlain is how many tests that always fail are tried with plain go test. Each needs a build.
const maxPlain = 10

// plainly says what plain go test does with a test that fails in every simulated run.
func (s *Engine) plainly(test run.Test, b run.Baseline) string {
	switch {
	case b.Remedy != "":
		return withRemedy("", b)
	case len(b.Notes) > 0:
		return ", perhaps because a connection is refused (see --with and --outside)"
	case test.With != nil || s.triedPlainly == maxPlain:
		return ""
	}
	s.triedPlainly++
	switch passes, err := s.explainer().PassesPlainly(s.ctx, test); {
	case err != nil:
		return ""
	case passes:
		return ", but passes with plain go test, so it needs something that is not simulated"
	}
	return ", and also with plain go test"
}

// maxExcluded is how many tests that are not searched are printed.
const maxExcluded = 30

// exclude notes why a test, or a whole package, is not searched, and prints it.
func (s *Engine) exclude(excluded Searchable) {
	s.result.Tests = append(s.result.Tests, excluded)
	number := 0
	for _, other := range s.result.Tests {
		if other.Reason != "" && !other.Skipped {
			number++
		}
	}
	switch {
	case number <= maxExcluded:
		s.printf("not searched: %s: %s\n", s.nameOf(excluded), excluded.Reason)
	case number == maxExcluded+1:
		s.printf("and more that are not searched; --json and --summary list all\n")
	}
}

func searchableOf(test run.Test, e run.Baseline) Searchable {
	return Searchable{
		Package: test.Package.Path, Test: test.Name, Notes: e.Notes, Seconds: e.Took.Seconds(), Left: e.Left,
		Alone: e.Alone, SkippedSubtests: e.Skipped,
	}
}

const noTime = "no time was left for it"

// outOfTime says that tests were left out for lack of time.
func (s *Engine) outOfTime() {
	tests := 0
	for _, t := range s.result.Tests {
		if t.Reason == noTime {
			tests++
		}
	}
	if tests == 0 {
		return
	}
	advice := "use a longer --for, or name packages"
	switch {
	case len(s.memory) > 0:
		advice = "the next call begins with what is left"
	case s.Races != nil:
		advice = "use a longer --for, or select groups with --run"
	}
	s.printf("not searched: %s for which no time was left; %s\n", textfmt.Plural(tests, s.Noun()), advice)
}

// skip notes a test, or a whole package, that skips itself.
func (s *Engine) skip(skipped Searchable, reason string) {
	skipped.Skipped, skipped.Reason = true, skipReason(reason)
	s.result.Tests = append(s.result.Tests, skipped)
}

const noReason = "it gives no reason"

func skipReason(logged string) string { return "skipped: " + cmp.Or(logged, noReason) }

// reportSkipped prints the tests and subtests that have skipped themselves: to go test, they look like successes.
func (s *Engine) reportSkipped() {
	var lines []string
	for _, one := range s.result.Tests {
		if one.Skipped {
			lines = append(lines, s.nameOf(one)+": "+one.Reason)
		}
	}
	tests := len(lines)
	for _, name := range slices.Sorted(maps.Keys(s.examined)) {
		for _, skip := range s.examined[name].Skipped {
			reason := withRemedy(skipReason(skip.Reason), s.examined[name])
			lines = append(lines, s.tests[name].Package.Path+"."+skip.Test+": "+reason)
		}
	}
	if len(lines) == 0 {
		return
	}
	if s.Races != nil {
		s.printf("%s could check nothing:\n", textfmt.Plural(tests, "group"))
	} else {
		s.printf("%s and %s are skipped:\n", textfmt.Plural(tests, "test"),
			textfmt.Plural(len(lines)-tests, "subtest"))
	}
	for _, line := range lines[:min(len(lines), maxExcluded)] {
		s.printf("  %s\n", line)
	}
	if len(lines) > maxExcluded {
		s.printf("  and %d more; --json and --junit list all\n", len(lines)-maxExcluded)
	}
}
