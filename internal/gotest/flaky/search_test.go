package flaky

import (
	"errors"
	"io"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/gotest/explain"
	"github.com/windtunnel/windtunnel/internal/gotest/search"
)

func TestSearchEndsAtTheWantedFailure(t *testing.T) {
	named, logged := Target{Test: "TestA"}, parseLog(logs["check"].text)[0]
	for name, c := range map[string]struct {
		target   Target
		finding  explain.Finding // with long delays
		outcome  search.Outcome
		searches int
	}{
		"any":      {named, explain.Finding{Key: "a_test.go:3"}, search.SomeFailure, 2},
		"accepted": {named, explain.Finding{Key: "a_test.go:3", Accepted: "harmless"}, search.NoFailure, 3},
		"same":     {logged, explain.Finding{Key: "a_test.go:9"}, search.SameFailure, 2},
		"moved":    {logged, explain.Finding{Key: "a_test.go:11", Message: "got 0"}, search.SimilarFailure, 5},
		"other":    {logged, explain.Finding{Key: "a_test.go:3", Message: "empty"}, search.OtherFailure, 5},
	} {
		run := func(config search.Config) (search.Result, error) {
			r := search.Result{Tests: []search.Searchable{{Test: "TestA", Runs: 1}}}
			if config.LongDelays {
				r.Findings = []explain.Finding{c.finding}
			}
			return r, nil
		}
		r, err := searchWith(t.Context(), search.Config{Out: io.Discard}, nil, []Target{c.target}, run)
		require.NoError(t, err, name)
		require.Equal(t, c.outcome, r.Flaky[0].Outcome, name)
		require.Equal(t, c.searches, r.Runs(), name)
		require.Len(t, r.Findings, 1, name)
	}
}

func TestDataRaceOfALogIsSearchedFirst(t *testing.T) {
	target := parseLog(logs["data race"].text)[0]
	require.Equal(t, []stage{{race: true}, {long: true, race: true}}, stagesOf(target, search.Config{}))
}

func TestSubtestThatDoesNotRunIsNoPass(t *testing.T) {
	for want, alone := range map[search.Outcome][]search.Searchable{
		search.NotSearched: {{Test: "TestA/^x$", Missing: true}, {Test: "TestA/^x$", Skipped: true}},
		search.NoFailure:   {{Test: "TestA/^x$", Reason: "it fails when it runs alone"}},
	} {
		for _, test := range alone {
			run := func(c search.Config) (search.Result, error) {
				if c.Pattern == "^TestA$" {
					return search.Result{Tests: []search.Searchable{{Test: "TestA", Runs: 1}}}, nil
				}
				return search.Result{Tests: []search.Searchable{test}}, errors.New("nothing can be searched")
			}
			r, err := searchWith(t.Context(), search.Config{Out: io.Discard}, nil, []Target{{Test: "TestA/x"}}, run)
			require.Equal(t, want, r.Flaky[0].Outcome)
			require.Equal(t, want == search.NotSearched, err != nil)
		}
	}
}
