package explain

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/internal/gotest"
	"github.com/windtunnel/windtunnel/internal/gotest/account"
	"github.com/windtunnel/windtunnel/internal/gotest/run"
	"github.com/windtunnel/windtunnel/internal/gotest/verdict"
	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/overlay"
)

// These limits bound the search for a delay that makes a failing test pass.
const (
	maxRemedies = 200
	remedyFor   = 4 * time.Second
)

// Describe repeats a failing run, and describes its race by the difference from a passing run. That is the same run
// without its delays or, if it has none, the run with one delay that makes it pass.
func Describe(
	ctx context.Context, t run.Test, cause *explore.Failure, choices explore.Choices,
) (account.Account, error) {
	a, err := t.Describe(ctx, choices)
	if err != nil || a.Run.Nodes > 0 || t.Programs || len(a.Delays) > account.MaxDelays {
		return a, err
	}
	passing, ok := withoutDelays(choices), len(a.Delays) > 0
	if !ok && a.Usual() && verdict.SymptomOf(cause) != verdict.DataRace { // A data race names its two lines by itself.
		passing, ok = findRemedy(ctx, t, a.Run, choices)
	}
	if ok {
		if r, err := logged(ctx, t, passing); err == nil && r.Failure == nil {
			a.Compare(r.Result)
		}
	}
	return a, nil
}

// logged runs a test with choices, and logs its operations.
func logged(ctx context.Context, t run.Test, choices explore.Choices) (run.Result, error) {
	return t.Run(ctx, run.Options{Chooser: choice.NewReplayer(choices, nil), Describe: true, Operations: true})
}

// withoutDelays returns the choices that are not delays of goroutines.
func withoutDelays(choices explore.Choices) explore.Choices {
	others := explore.Choices{}
	for key, answer := range choices {
		if _, ok := gotest.DelayOf(key, answer); !ok {
			others[key] = answer
		}
	}
	return others
}

// withDelay returns a copy of choices with one more delay.
func withDelay(choices explore.Choices, d overlay.Delay) explore.Choices {
	more := explore.Choices{gotest.ChoiceOf(d).Key(): int(d.Kind)}
	maps.Copy(more, choices)
	return more
}

// findRemedy returns the choices of a failing run without delays, with one delay that makes it pass.
func findRemedy(
	ctx context.Context, t run.Test, failed overlay.Result, choices explore.Choices,
) (_ explore.Choices, ok bool) {
	until := time.Now().Add(remedyFor)
	for _, d := range remedies(t.Package, account.PointsBeforeFailure(failed)) {
		with := withDelay(choices, d)
		r, err := t.Run(ctx, run.Options{Chooser: choice.NewReplayer(with, nil)})
		if err == nil && r.Failure == nil && r.Records.Completed > 0 {
			return with, true
		}
		if err != nil || time.Now().After(until) {
			break
		}
	}
	return nil, false
}

// remedies returns the delays that may make a failing run pass. They are at the last pass of each goroutine through
// each line of the module, the closest to the failure first, and the shorter ones before the longer ones.
func remedies(p gotest.Package, points []overlay.Taken) []overlay.Delay {
	type pass struct {
		goroutine uint32
		line      overlay.Frame
	}
	var yields, stalls []overlay.Delay
	seen := map[pass]bool{}
	for _, point := range slices.Backward(points) {
		own := account.OwnFrame(p, point.Stack)
		if own < 0 || seen[pass{point.Goroutine, point.Stack[own]}] || len(seen) == maxRemedies/2 {
			continue
		}
		seen[pass{point.Goroutine, point.Stack[own]}] = true
		yields = append(yields, overlay.Delay{Goroutine: point.Goroutine, Point: point.Point, Kind: overlay.Yield})
		stalls = append(stalls, overlay.Delay{Goroutine: point.Goroutine, Point: point.Point, Kind: overlay.MaxStall})
	}
	return slices.Concat(yields, stalls)
}
