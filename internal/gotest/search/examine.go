package search

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/campaign"
	"github.com/windtunnel/windtunnel/internal/gotest"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// listTests returns the tests that the flags select. Packages without a usable test binary are reported.
func (s *Engine) listTests() ([]gotest.Test, error) {
	var all []gotest.Test
	usable := false
	for _, p := range s.packages {
		var names []string
		if p.Problem == "" {
			var err error
			names, err = s.test(p, "").Tests(s.ctx, s.Pattern)
			if errors.Is(err, gotest.ErrSkipsAll) {
				s.skip(gotest.Searchable{Package: p.Path}, err.Error())
				continue
			} else if err != nil {
				p.Problem = err.Error()
			}
		}
		if p.Problem != "" {
			s.exclude(gotest.Searchable{Package: p.Path, Reason: p.Problem})
			continue
		}
		usable = true
		for _, name := range names {
			if top, _, _ := strings.Cut(name, "/"); !gotest.Skips(s.Without, top) {
				all = append(all, s.test(p, name))
			}
		}
	}
	switch {
	case !usable:
		return nil, errors.New("none of these packages can be searched")
	case len(all) == 0 && s.Without != "":
		return nil, fmt.Errorf("no test matches %q and not %q", s.Pattern, s.Without)
	case len(all) == 0:
		return nil, fmt.Errorf("no test matches %q", s.Pattern)
	}
	return all, nil
}

// maxExcluded is how many tests that are not searched are printed.
const maxExcluded = 30

// exclude notes why a test, or a whole package, is not searched, and prints it.
func (s *Engine) exclude(excluded gotest.Searchable) {
	s.result.Tests = append(s.result.Tests, excluded)
	number := 0
	for _, other := range s.result.Tests {
		if other.Reason != "" && !other.Skipped {
			number++
		}
	}
	switch {
	case number <= maxExcluded:
		s.printf("not searched: %s: %s\n", excluded.Name(), excluded.Reason)
	case number == maxExcluded+1:
		s.printf("and more that are not searched; --json and --summary list all\n")
	}
}

// examine runs each test twice without delays, prints which cannot be searched and why, and returns the others. It
// takes at most half of the time of the search. What an earlier call has found out is not examined again.
func (s *Engine) examine(all []gotest.Test) []gotest.Searched {
	began, builtBefore := time.Now(), s.programs.Took() // building a program is no part of the search
	left := func() time.Duration { return s.For/2 + s.programs.Took() - builtBefore - time.Since(began) }
	defer func() { s.spent = s.For/2 - left() }()
	examined := make([]*gotest.Examined, len(all))
	before := map[string]gotest.Files{}
	for _, p := range s.packages {
		before[p.Path] = p.Files()
	}
	for i, test := range all {
		if r, known := s.memory[test.Package.Path].Tests[test.Name]; known {
			examined[i] = &r.Examined
		}
	}
	// In a random order, so that another call reaches other tests if there is no time for all.
	order := rand.New(rand.NewPCG(s.Base, 0)).Perm(len(all))
	inParallel(s.Parallel, len(all), func(i int) {
		if left := left(); left > 0 && examined[order[i]] == nil && s.ctx.Err() == nil {
			e := all[order[i]].Baseline(s.ctx, max(left, 10*time.Second))
			examined[order[i]] = &e
		}
	})
	for _, p := range s.packages {
		s.examineAgain(p, p.Written(before[p.Path]), all, examined, left)
	}
	if s.ctx.Err() != nil {
		return nil
	}
	return s.searchable(all, examined)
}

// examineAgain examines the tests of a package that had a problem once more, without others beside them. If that helps,
// or if a test has written a file in the folder of the package, the tests run one at a time from now on.
func (s *Engine) examineAgain(
	p gotest.Package, written string, all []gotest.Test, examined []*gotest.Examined,
	left func() time.Duration,
) {
	memory := s.memory[p.Path]
	reason := memory.Alone
	if written != "" {
		reason = fmt.Sprintf("its tests write files in its folder (%s)", written)
	}
	for i, test := range all {
		e := examined[i]
		if test.Package.Path != p.Path || e == nil || e.Problem == "" || s.ctx.Err() != nil {
			continue
		}
		if left := left(); left > 0 {
			if again := test.Baseline(s.ctx, max(left, 10*time.Second)); again.Problem == "" {
				*e = again
				reason = cmp.Or(reason, "its tests disturb each other")
			}
		}
	}
	if reason == "" {
		return
	}
	s.printf("%s: %s, so they run one at a time\n", p.Path, reason)
	p.Alone()
	memory.Alone = reason
	if memory.Tests != nil {
		s.memory[p.Path] = memory
	}
	for i := range all {
		if all[i].Package.Path == p.Path {
			all[i].Package = p
		}
	}
}

// searchable returns the tests that were examined without a problem.
func (s *Engine) searchable(all []gotest.Test, examined []*gotest.Examined) []gotest.Searched {
	var searched []gotest.Searched
	for i, test := range all {
		e := examined[i]
		if e == nil {
			s.result.Tests = append(s.result.Tests, gotest.Searchable{
				Package: test.Package.Path, Test: test.Name, Reason: noTime,
			})
			continue
		}
		s.tally.Add(e.Assertions)
		if len(e.Notes) > 0 {
			s.printf("%s.%s wanted from outside: %s\n", test.Package.Path, test.Name, strings.Join(e.Notes, ", "))
		}
		if skip, ok := skipOf(test, *e); ok {
			s.skip(gotest.Searchable{Package: test.Package.Path, Test: test.Name, Notes: e.Notes}, skip.Reason)
			continue
		}
		if e.Problem != "" {
			excluded := searchableOf(test, *e)
			excluded.Reason, excluded.SkippedSubtests = e.Problem, nil
			s.exclude(excluded)
			continue
		}
		test = e.Configure(test)
		test.EndsAll = e.EndsAll || s.Leaks && len(e.Left) > 0
		name := test.ScenarioName()
		s.tests[name], s.examined[name] = test, *e
		if e.Found != nil {
			s.atOnce = append(s.atOnce, explore.Report{Scenario: name, Runs: 1, Found: []explore.Found{*e.Found}})
			continue
		}
		searched = append(searched, gotest.Searched{
			Test: test, Took: e.Took, Alone: e.Alone,
			Before: s.memory[test.Package.Path].Tests[test.Name].Progress,
		})
	}
	s.printf("%d of %d tests repeat exactly\n", len(searched), len(all))
	s.leftBehind(searched)
	return searched
}

func searchableOf(test gotest.Test, e gotest.Examined) gotest.Searchable {
	return gotest.Searchable{
		Package: test.Package.Path, Test: test.Name, Notes: e.Notes, Seconds: e.Took.Seconds(), Left: e.Left,
		Alone: e.Alone, SkippedSubtests: e.Skipped,
	}
}

// maxLeft is how many places are printed at which goroutines are left.
const maxLeft = 10

// leftBehind prints where goroutines are that tests leave behind in every run. Unless --leaks is given, nothing else
// reports them.
func (s *Engine) leftBehind(searched []gotest.Searched) {
	if s.Leaks {
		return
	}
	first, more := map[string]string{}, map[string]int{} // tests by place
	var places []string
	for _, test := range searched {
		for _, place := range s.examined[test.Test.ScenarioName()].Left {
			place = test.Test.Package.Path + ": " + place
			if first[place] == "" {
				places = append(places, place)
				first[place] = test.Test.Name
				continue
			}
			more[place]++
		}
	}
	if len(places) == 0 {
		return
	}
	s.printf("goroutines that tests leave behind in every run; they are failures only with --leaks:\n")
	for i, place := range places {
		if i == maxLeft {
			s.printf("  and at %s; --json lists all\n", campaign.Plural(len(places)-i, "more place"))
			return
		}
		by := first[place]
		if more[place] > 0 {
			by += " and " + campaign.Plural(more[place], "more test")
		}
		s.printf("  %s, by %s\n", place, by)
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
	if len(s.memory) > 0 {
		advice = "the next call begins with what is left"
	}
	s.printf("not searched: %s for which no time was left; %s\n", campaign.Plural(tests, "test"), advice)
}

// recall reads what earlier calls have searched. A seed demands the same runs each time, whatever was searched before.
func (s *Engine) recall() {
	s.memory = map[string]gotest.Memory{}
	if !s.Resume || s.With.IsSet() { // the data of servers may change while the tests do not
		return
	}
	for _, p := range s.packages {
		if p.Binary == "" {
			continue
		}
		flags := slices.Concat(s.test(p, "").Args, []string{fmt.Sprint(s.Outside, s.Leaks)})
		memory, err := p.Recall(s.cache, flags)
		if err != nil {
			s.Warn(err)
			continue
		}
		s.memory[p.Path] = memory
	}
}

// remember stores what was searched for the next call.
func (s *Engine) remember(reports []gotest.Report) {
	for _, report := range reports {
		test := s.tests[report.Scenario]
		failed := report.Diverged != nil || len(report.Unknown) > 0
		for _, found := range report.Found {
			k := s.known.Find(report.Scenario, found.Outcome.Failure)
			failed = failed || k == nil || k.finding.Accepted == ""
		}
		if memory := s.memory[test.Package.Path]; memory.Tests != nil {
			memory.Note(test.Name, s.examined[report.Scenario], report.Progress, failed)
		}
	}
	for _, memory := range s.memory {
		if err := memory.Write(); err != nil {
			s.Warn(fmt.Errorf("the next call will not know what was searched: %w", err))
			return
		}
	}
}
