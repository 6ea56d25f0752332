package search

import (
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/search/gotest"
	"github.com/windtunnel/windtunnel/internal/search/gotest/explain"
	"github.com/windtunnel/windtunnel/internal/search/gotest/verdict"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// orderedSuite records the order in which failures are shrunk and described.
type orderedSuite struct {
	timedSuite
	keys *[]string
}

func (s orderedSuite) Describe(f *explain.Finding) error {
	*s.keys = append(*s.keys, f.Key)
	return nil
}

func TestProductFailuresAndDistinctCausesAreShrunkBeforeDuplicates(t *testing.T) {
	folder := t.TempDir()
	p := gotest.Package{Path: "example.com/a", Module: folder, Folder: folder, Failures: "failures"}
	require.NoError(t, os.WriteFile(filepath.Join(folder, "a_test.go"), []byte("<-ready\n<-ready\n<-done\n"), 0o600))
	var reduced []string
	e := New(t.Context(), Config{
		Suite: orderedSuite{keys: &reduced}, Out: io.Discard, Err: io.Discard, Warn: func(error) {},
	})
	keys := []string{"deadlock at a_test.go:1", "deadlock at a_test.go:2", "deadlock at a_test.go:3", "leak at a.go:1"}
	var reports []explore.Report
	for i, key := range keys {
		test := e.build.Test(p, "Test"+string(rune('A'+i)))
		e.roster.tests[test.ScenarioName()] = test
		found := explore.Found{Times: 1, Outcome: explore.Outcome{
			Failure: verdict.CauseOf(explore.File{Failure: explore.FileFailure{Key: key}}),
		}}
		found.File = explore.NewFile(test.ScenarioName(), explore.Random.Name, 0, found.Outcome, explore.Choices{})
		reports = append(reports, explore.Report{Scenario: test.ScenarioName(), Runs: 1, Found: []explore.Found{found}})
	}
	e.reducer.reportAll(reports)
	require.Equal(t, []string{keys[3], keys[0], keys[2], keys[1]}, reduced)
}

// An earlier version of windtunnel compared only the beginning of messages, and wrote one failure file for all failures
// that began alike. If the user has accepted that file, it must still cover all of these failures.
func TestAnAcceptedFileOfAnEarlierVersionCoversTheOtherMessagesOfItsSearch(t *testing.T) {
	swap := &explore.Failure{Key: "a_test.go:7", Message: "got [bob ann]"}
	k := &knownFailure{pkg: gotest.Package{Path: "a"}, scenario: "a.TestA", seen: swap}
	k.finding.Accepted, k.stored.Failure = "known", swap
	for _, isEarlier := range []bool{false, true} {
		k.stored.OnlyFirstLines = isEarlier
		found := knownFailures{k}.find("a.TestA", &explore.Failure{Key: swap.Key, Message: "got [bob]"})
		require.Equal(t, isEarlier, found != nil)
	}
}
