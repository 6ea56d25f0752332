package recheck

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/windtunnel/windtunnel/internal/gotest/explain"
	"github.com/windtunnel/windtunnel/internal/gotest/run"
	"github.com/windtunnel/windtunnel/internal/gotest/search"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// searchTest searches an ordinary test.
func (q Question) searchTest(ctx context.Context, scratch string) Answer {
	if q.Replay {
		if _, err := q.File.Write(scratch); err != nil {
			return Answer{Problem: err}
		}
	}
	engine := search.New(ctx, search.Config{
		Tags: q.Tags, With: q.With, Base: q.Seed, Seeds: q.Seeds, For: q.For, Folder: scratch,
		Out: io.Discard, Err: io.Discard, Warn: func(err error) { fmt.Fprintln(os.Stderr, err) },
	})
	defer engine.Close()
	result, err := engine.SearchAgain(q.File)
	guessed := q.Seen == nil && run.HasGuessedKey(q.File)
	return answerOf(result, err, func(f explain.Finding) bool {
		return same(q.failure(), failureOf(f)) || guessed && engine.HadKey(f, q.File.Failure.Key)
	})
}

// answerOf returns the answer of a search, which may have failed. isWanted recognizes the failure.
func answerOf(result search.Result, failed error, isWanted func(explain.Finding) bool) Answer {
	var a Answer
	for _, f := range result.Findings {
		switch got := failureOf(f); {
		case !isWanted(f):
			a.addOther(got, max(f.Times, 1)) // A failure of the replay alone is in no run of the search.
		case a.Found == nil:
			a.Found = &got
		}
	}
	a.Clean = max(0, result.Runs()-a.Failed)
	for _, test := range result.Tests {
		switch {
		case test.Status == search.WasSkipped:
			failed = fmt.Errorf("%s skips itself", test.Name())
		case test.Reason != "":
			failed = errors.New(test.Reason)
		case test.Status == search.CouldNotRun:
			failed = fmt.Errorf("%s could not run", test.Name())
		}
		for _, skip := range test.SkippedSubtests {
			a.Doubts.Skipped = append(a.Doubts.Skipped, skip.Test)
		}
	}
	a.Problem = errors.Join(failed, errors.Join(result.Problems...))
	return a
}

func failureOf(f explain.Finding) explore.FileFailure {
	return explore.FileFailure{
		Key: f.Key, Invariant: f.Kind == explain.Broken, Function: f.Function, Message: f.Message,
	}
}
