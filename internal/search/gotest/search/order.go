package search

import (
	"cmp"
	"path/filepath"
	"strconv"
	"time"

	"github.com/windtunnel/windtunnel/internal/search/gotest"
	"github.com/windtunnel/windtunnel/internal/search/gotest/explain"
	"github.com/windtunnel/windtunnel/internal/search/gotest/run"
	"github.com/windtunnel/windtunnel/internal/search/gotest/verdict"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
	"github.com/windtunnel/windtunnel/internal/simlib/findings"
)

// reduceAll shrinks each failure and returns its finding. total is the time for all of them. Failures are shrunk in
// their order, but one failure of each cause comes first, and its copies follow at the end. A failure counts as a copy
// of an earlier failure if the two look alike, or if the delay that explains the earlier failure causes it, too.
func (r *reducer) reduceAll(found []*foundFailure, total time.Duration, spent func() time.Duration) []explain.Finding {
	reduced, done := make([]explain.Finding, len(found)), 0
	// earlier has the delays that have caused earlier failures, which are tried first.
	reduce := func(i int, limit time.Duration, earlier []overlay.Taken) {
		r.progress.beginNext()
		reduced[i] = r.report(found[i], limit, earlier)
		done++
	}
	isCopy, seen, source := make([]bool, len(found)), map[likeness]bool{}, gotest.Source{}
	for i, f := range found {
		l := likenessOf(r.tests[f.scenario], f, source)
		isCopy[i], seen[l] = seen[l], true
	}
	causes := len(seen)
	for i, f := range found {
		if isCopy[i] {
			continue
		}
		// Most failures need much less than their limit, so each cause may take half of what is left.
		limit := max(shareOf(total, spent(), done, len(found)), (total-spent())/time.Duration(min(causes, 2)))
		isCopy[i], causes = r.hasEarlierCause(f, limit), causes-1
		if !isCopy[i] {
			reduce(i, limit, nil)
		}
	}
	for i := range found {
		if isCopy[i] {
			reduce(i, shareOf(total, spent(), done, len(found)), r.delays)
		}
	}
	return reduced
}

// shareOf returns the time for reducing the next failure, when done out of all failures have been reduced. Confirming a
// failure with plain go test needs a build, and so may take more than its share. Each later failure still gets half of
// an equal share, until twice the total time is spent.
func shareOf(total, spent time.Duration, done, all int) time.Duration {
	share := (total - spent) / time.Duration(all-done)
	if spent < 2*total {
		return max(share, total/time.Duration(2*all))
	}
	return share
}

// likeness is what the copies of a failure have in common when it occurs in several tests of one package, or in several
// cases of a table-driven test. path is the package, and form is the start of the message without its values.
type likeness struct{ path, kind, line, form string }

func likenessOf(test run.Test, found *foundFailure, source gotest.Source) likeness {
	p, f := test.Package, found.Outcome.Failure
	l := likeness{p.Path, f.Kind, f.Key, verdict.IdentityOf(p, f).Form}
	if file, line, _ := findings.Position(f); verdict.InTestCode(f) {
		number, _ := strconv.Atoi(line) // A position has only digits there.
		at := overlay.Frame{File: filepath.Join(p.Module, file), Line: number}
		l.line = cmp.Or(p.Place(source, "", at).Text, f.Key)
	}
	return l
}

// hasEarlierCause reports whether the delay that explains an earlier failure also causes this one.
func (r *reducer) hasEarlierCause(found *foundFailure, limit time.Duration) bool {
	// Shrinking may overrun its time by reuseGrace for this check. Enumerated choices need no shrinking.
	if found.Outcome.Failure.Blocked || r.env.Shrink == 0 || limit <= -reuseGrace ||
		r.env.Suite.IsEnumerated(found.File.Choices) {
		return false
	}
	return explain.CanReuse(r.env.ctx, r.testFor(found), found.Found, r.delays)
}
