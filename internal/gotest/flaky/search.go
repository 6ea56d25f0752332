package flaky

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/base/textfmt"
	"github.com/windtunnel/windtunnel/internal/gotest/explain"
	"github.com/windtunnel/windtunnel/internal/gotest/search"
	"github.com/windtunnel/windtunnel/internal/gotest/verdict"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// A stage is one kind of search.
type stage struct {
	long, race bool
	whole      bool // A subtest runs with the others of its test.
}

func (s stage) String() string {
	text := "short delays"
	if s.long {
		text = "--long-delays"
	}
	if s.race {
		text += " and --race"
	}
	if s.whole {
		text += " in the whole test"
	}
	return text
}

// stagesOf returns the searches for a target, the cheapest first: the race detector needs another build, and slows
// each run down. Flags that the user has set apply to all, and so does --race if the log has a data race.
func stagesOf(t Target, c search.Config) (stages []stage) {
	race := c.Race || slices.ContainsFunc(t.clues, func(c clue) bool { return c.symptom == verdict.DataRace })
	for _, s := range []stage{
		{}, {long: true}, {long: true, whole: true}, {long: true, race: true}, {long: true, race: true, whole: true},
	} {
		s = stage{s.long || c.LongDelays, s.race || race, s.whole && t.Test != topOf(t.Test)}
		if !slices.Contains(stages, s) {
			stages = append(stages, s)
		}
	}
	return stages
}

// Search searches each target until it has its failure, and prints the results. The targets share c.For. packages
// replace those of a log. The error means that some target could not be searched.
func Search(ctx context.Context, c search.Config, packages []string, targets []Target) (search.Result, error) {
	return searchWith(ctx, c, packages, targets, func(c search.Config) (search.Result, error) {
		engine := search.New(ctx, c)
		defer engine.Close()
		return engine.Search()
	})
}

type searcher func(search.Config) (search.Result, error)

func searchWith(
	ctx context.Context, c search.Config, packages []string, targets []Target, run searcher,
) (total search.Result, failed error) {
	total.Base = c.Base
	var conclusions []string
	for i, t := range targets {
		own := c
		own.For = max((c.For-total.Took)/time.Duration(len(targets)-i), c.For/time.Duration(len(targets)))
		own.Suite, own.Resume, own.StopAt = search.GoTests{Packages: t.packages(packages)}, false, t.isWanted
		h := hunt{Target: t}
		h.run(ctx, own, run)
		outcome, text := h.conclude()
		if outcome.Outcome == search.NotSearched {
			failed = errors.Join(failed, fmt.Errorf("%s was not searched: %w", t.Test, cmp.Or(h.err, ctx.Err())))
		}
		add(&total, h.result)
		total.Flaky, conclusions = append(total.Flaky, outcome), append(conclusions, t.Test+": "+text)
	}
	fmt.Fprintf(c.Out, "%s\n%s\n", explain.Report(total.Findings), strings.Join(conclusions, "\n"))
	return total, failed
}

// packages returns the patterns of the packages in which the target is looked for.
func (t Target) packages(given []string) []string {
	if len(given) == 0 && t.Package != "" {
		return []string{t.Package}
	}
	return given
}

// isWanted reports whether a failure ends the search of the target.
func (t Target) isWanted(f explain.Finding) bool {
	return t.matches(f) || len(t.clues) == 0 && f.Accepted == ""
}

// A hunt is the search of one target.
type hunt struct {
	Target
	result  search.Result
	tried   []string // the stages that have run
	untried []string // the others, with the reason
	err     error    // of the first of those
}

func (h *hunt) run(ctx context.Context, c search.Config, run searcher) {
	stages, limit, base := stagesOf(h.Target, c), c.For, c.Base
	for i, s := range stages {
		if ctx.Err() != nil || slices.ContainsFunc(h.result.Findings, h.isWanted) {
			return
		}
		fmt.Fprintf(c.Out, "searching %s with %v\n", h.Test, s)
		c.Pattern, c.LongDelays, c.Race, c.Base = h.pattern(s.whole), s.long, s.race, explore.SeedAt(base, i)
		c.For = max((limit-h.result.Took)/time.Duration(len(stages)-i), limit/time.Duration(len(stages)))
		c.For, c.WholeSuites = max(c.For.Round(time.Second), time.Second), s.whole
		r, err := run(c)
		add(&h.result, r)
		if err == nil {
			h.tried = append(h.tried, s.String())
			continue
		}
		h.err, h.untried = cmp.Or(h.err, err), append(h.untried, fmt.Sprintf("%v (%v)", s, err))
		// Only a subtest that needs the others has a chance in a later stage.
		if len(h.tried) == 0 && (s.whole || h.Test == topOf(h.Test) || !hasSubtest(r)) {
			return
		}
	}
}

// hasSubtest reports whether a search has run the subtest that it was asked for.
func hasSubtest(r search.Result) bool {
	return slices.ContainsFunc(r.Tests, func(s search.Searchable) bool {
		return s.Test != "" && !s.Missing && !s.Skipped
	})
}

// conclude returns the outcome of the search, and the sentence for it.
func (h *hunt) conclude() (o search.Reproduction, text string) {
	o = search.Reproduction{Package: h.Package, Test: h.Test, Tried: h.tried}
	where := ""
	found := func(outcome search.Outcome, is func(explain.Finding) bool) bool {
		at := slices.IndexFunc(h.result.Findings, is)
		if at >= 0 {
			o.Outcome, o.Key = outcome, h.result.Findings[at].Key
			if top := topOf(h.Test); top != h.Test && h.result.Findings[at].Test == top {
				where = " (in the whole of " + top + ", so perhaps in another subtest)"
			}
		}
		return at >= 0
	}
	switch {
	case found(search.SameFailure, h.matches):
		return o, "found the failure of the log: " + o.Key
	case h.logged && found(search.SomeFailure, h.isWanted):
		return o, "found a failure, but the log does not show where its own was: " + o.Key + where
	case found(search.SomeFailure, h.isWanted):
		return o, "found a failure: " + o.Key + where
	case found(search.SimilarFailure, h.resembles):
		return o, "found a failure with the message of the log, at another line: " + o.Key
	case found(search.OtherFailure, func(f explain.Finding) bool { return f.Accepted == "" }):
		text = "found another failure (" + o.Key + "), but not that of the log"
	case len(h.tried) == 0:
		o.Outcome = search.NotSearched
		return o, "not searched"
	default:
		o.Outcome, text = search.NoFailure, "no failures"
	}
	untried := append(slices.Clip(h.untried), "a longer --for", "more --seeds", "other top-level tests beside it")
	return o, fmt.Sprintf("%s in %s\n  tried: %s\n  not tried: %s", text, textfmt.Plural(h.result.Runs(), "run"),
		strings.Join(h.tried, "; "), strings.Join(untried, "; "))
}

// add adds the result of a search to those before it, whose failures it may have replayed.
func add(total *search.Result, r search.Result) {
	total.Took += r.Took
	total.Problems, total.Novelty = append(total.Problems, r.Problems...), total.Novelty.Plus(r.Novelty)
	for _, f := range r.Findings {
		if !slices.ContainsFunc(total.Findings, func(o explain.Finding) bool {
			return o.Package == f.Package && topOf(o.Test) == topOf(f.Test) && o.Key == f.Key
		}) {
			f.Group = 0 // Each search has its own numbers.
			total.Findings = append(total.Findings, f)
		}
	}
	for _, t := range r.Tests {
		at := slices.IndexFunc(total.Tests, func(o search.Searchable) bool { return o.Name() == t.Name() })
		if at < 0 {
			total.Tests = append(total.Tests, t)
		} else {
			total.Tests[at] = sum(total.Tests[at], t)
		}
	}
}

// sum returns a test with the runs of two searches.
func sum(a, b search.Searchable) search.Searchable {
	if b.Status == search.HasFailed || a.Status == search.CouldNotRun {
		a, b = b, a
	}
	subtests := search.Result{Tests: a.Subtests}
	add(&subtests, search.Result{Tests: b.Subtests})
	a.Runs, a.Subtests = a.Runs+b.Runs, subtests.Tests
	return a
}
