package search

import (
	"context"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/abi/records"
	"github.com/windtunnel/windtunnel/internal/gotest/run"
	"github.com/windtunnel/windtunnel/sim/overlay"
)

// timed is a test whose runs take some virtual time. They time out after a minute.
type timed struct {
	run.GoTest
	takes time.Duration
}

func (h timed) Start(ctx context.Context, _ run.Test, p overlay.Run, _ run.Options) (r run.Result, err error) {
	select {
	case <-ctx.Done():
		return r, ctx.Err()
	case <-time.After(min(h.takes, time.Minute)):
	}
	r.Ran, r.Passed, r.TimedOut, r.Order = true, h.takes < time.Minute, h.takes >= time.Minute, p.Seed
	r.Records.Entries = []records.Entry{{Kind: records.Ended}}
	return r, nil
}

// searchBeside searches a quick test for a minute beside another one, whose baseline is even quicker. It returns their
// reports, and when the quick one has had its first run.
func searchBeside(t *testing.T, other run.Test, parallel int) (quick, slow Report, first time.Duration) {
	synctest.Test(t, func(t *testing.T) {
		s := New(t.Context(), Config{For: time.Minute, Out: io.Discard, Err: io.Discard}).scheduler
		s.began, s.all = time.Now(), make([]*candidate, 2)
		s.shared = Campaign{Parallel: parallel, Each: func(ran run.Planned) {
			if ran.Test.Name == "TestQuick" && ran.Index == 0 {
				first = time.Since(s.began)
			}
		}}.open()
		const takes = 100 * time.Millisecond
		s.shared.add([]Searched{
			{Test: run.Test{Name: "TestQuick", Harness: timed{takes: takes}}, Took: takes}, {Test: other, Took: 1},
		})
		s.searchEnough()
		s.search(s.left(), focus{})
		reports := s.shared.finish(t.Context())
		quick, slow = reports[0], reports[1]
	})
	return quick, slow, first
}

func TestALivelockIsReportedAndLeavesOthersTheirTime(t *testing.T) {
	for _, parallel := range []int{1, 4} {
		quick, slow, first := searchBeside(t, run.Test{Name: "TestSpin", Harness: timed{takes: time.Hour}}, parallel)
		require.Less(t, first, 4*time.Second)
		require.Greater(t, quick.Progress.Spent, 25*time.Second*time.Duration(parallel))
		require.Len(t, slow.Found, 1)
		require.Equal(t, slow.Found[0].Times, slow.account.Missing(), "the stopped runs are accounted for")
	}
}

func TestAPreemptedTestIsStillSearched(t *testing.T) {
	_, slow, _ := searchBeside(t, run.Test{Name: "TestSlow", Harness: timed{takes: 4 * time.Second}}, 1)
	require.Greater(t, slow.account.Passed, 3)
	require.Empty(t, slow.account.Doubts())
}

func TestARunThatCannotBeRepeatedExtendsTheSearch(t *testing.T) {
	inexact := run.Test{Name: "TestChild", Harness: timed{takes: time.Hour}, Profile: run.Profile{Inexact: true}}
	quick, slow, _ := searchBeside(t, inexact, 1)
	require.Greater(t, quick.Progress.Spent, 50*time.Second)
	require.Len(t, slow.Found, 1)
}

func TestTheEndOfASearchLosesNoPreemptedRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		shared := Campaign{Parallel: 2}.open()
		shared.minSlice = time.Second
		shared.add([]Searched{{Test: run.Test{Name: "TestSpin", Harness: timed{takes: time.Hour}}}})
		shared.explore(t.Context(), time.Millisecond, focus{})
		require.Empty(t, shared.seen[0].failures)
		require.Len(t, shared.finish(t.Context())[0].Found, 1)
	})
}
