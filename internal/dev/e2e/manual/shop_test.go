package manual_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// postgresDriver is the PostgreSQL driver that the examples in docs/testing/databases.md need.
const postgresDriver = "github.com/lib/pq@v1.12.3"

// shopBugs has the tests of examples/shop that must fail. Each value is a text that the SQL statements in the test's
// report must contain, where a statement is printed as its SQL, its file and its isolation level.
var shopBugs = map[string]string{
	"TestBugLostUpdate":     "UPDATE accounts SET balance = 110 WHERE name = 'ann' accounts.go",
	"TestBugWriteSkew":      "UPDATE clerks SET present = false",
	"TestBugDeadlock":       "UPDATE accounts SET balance = balance + -1",
	"TestBugExhaustedPool":  "begin",
	"TestBugDoubleCharge":   "INSERT INTO charges",
	"TestBugNoOutbox":       "INSERT INTO orders",
	"TestBugAsyncCommit":    "SET LOCAL synchronous_commit = off",
	"TestBugStaleCache":     "price old",
	"TestBugExpiredLease":   "UPDATE invoices SET latest",
	"TestReadyLostUpdate":   "begin accounts.go read committed",
	"TestReadyWriteSkew":    "UPDATE clerks SET present = false",
	"TestReadyDoubleCharge": "INSERT INTO charges",
}

// searchLine is a line that windtunnel test --json prints.
type searchLine struct {
	Type, Test, Reason, Message, File, Key string
	Runs                                   int
	Also                                   []string
	Machines                               []struct{ Kind string }
	Statements                             struct {
		Shown []struct{ Client, Text, File, Isolation string }
	}
}

// exampleCopy is a temporary copy of an example module, so that failure files are not written to the repository.
// windtunnel is the path of the built command.
type exampleCopy struct{ folder, windtunnel string }

func copyShop(t *testing.T) exampleCopy { return copyExample(t, "examples/shop") }

func copyExample(t *testing.T, source string) exampleCopy {
	root, err := filepath.Abs(".")
	require.NoError(t, err)
	s := exampleCopy{t.TempDir(), windtunnelBinary(t)}
	require.NoError(t, os.CopyFS(s.folder, os.DirFS(source)))
	require.NoError(t, os.RemoveAll(filepath.Join(s.folder, "testdata", "failures")))
	edit := exec.Command("go", "mod", "edit", "-replace", module+"="+root, filepath.Join(s.folder, "go.mod"))
	printed, err := edit.CombinedOutput()
	require.NoError(t, err, "%s", printed)
	return s
}

// search runs windtunnel test in the copy, and returns the failures that it finds. Every test must be searchable.
func (s exampleCopy) search(t *testing.T, args ...string) (failures []searchLine) {
	command := exec.Command(s.windtunnel, append([]string{"test", "--json", "--shrink=0", "--for=2h"}, args...)...)
	var messages bytes.Buffer
	command.Dir, command.Stderr = s.folder, &messages
	printed, _ := command.Output() // the lines say more than the exit code
	var line searchLine
	for text := range bytes.Lines(printed) {
		line = searchLine{}
		require.NoError(t, json.Unmarshal(text, &line))
		require.Empty(t, line.Reason, line.Test)
		require.NotEqual(t, "problem", line.Type, line.Message)
		if line.Type == "failure" {
			failures = append(failures, line)
		}
	}
	require.Equal(t, "end", line.Type, "%s", &messages)
	require.Positive(t, line.Runs+len(failures), "%s", &messages)
	t.Logf("%d runs, %d failures: %s", line.Runs, len(failures), strings.Join(args, " "))
	return failures
}

func TestTheShopHasItsBugsAndNoOthers(t *testing.T) {
	need.Full(t)
	need.Postgres(t)
	need.Redis(t)
	s := copyShop(t)
	t.Run("servers", func(t *testing.T) { require.Empty(t, s.search(t, "./servers", "--seed=1", "--seeds=1")) })
	t.Run("corrected", func(t *testing.T) {
		require.Empty(t, s.search(t, "--run=^TestFixed", "--seed=1", need.AtFull("--seeds=2", "--seeds=1000")))
	})
	t.Run("verdicts", func(t *testing.T) {
		source := os.DirFS("internal/dev/e2e/manual/testdata/verdicts")
		require.NoError(t, os.CopyFS(filepath.Join(s.folder, "verdicts"), source))
		got := map[string]string{}
		for _, f := range slices.Concat(
			s.search(t, "./verdicts", "--seed=1", "--seeds=1", "--skip=Timeout|Volatile|RandomWrite"),
			s.search(t, "./verdicts", "--seed=1", "--seeds=10", "--run=Timeout|Volatile"),
		) {
			got[f.Test] = strings.Replace(f.Key, " in "+f.Test, "", 1)
		}
		require.Equal(t, map[string]string{
			"TestUnauthorized": "retry safety: nothing was checked",
			"TestPanic":        "serial equivalence: server error",
			"TestHang":         "serial equivalence: server error",
			"TestLoggedRace":   "serial equivalence",
			"TestKeyRace":      "serial equivalence",
			"TestQuietPeriod":  "serial equivalence",
		}, got)
		random := exec.Command(s.windtunnel, "test", "./verdicts", "--seed=1", "--seeds=3", "--run=RandomWrite")
		random.Dir = s.folder
		printed, _ := random.CombinedOutput()
		require.Contains(t, string(printed), "undecided", "writes that are not compared are no pass")
	})
	// The expected numbers depend on the release of Go, because the standard library draws random numbers, too.
	t.Run("a check has the random numbers of cd3ad208, on which stored failures depend", func(t *testing.T) {
		require.NoError(t, os.CopyFS(s.folder, os.DirFS("internal/dev/e2e/manual/testdata/draws")))
		failures := s.search(t, "--run=^TestDraws$", "--seed=1", "--seeds=1")
		require.Len(t, failures, 1)
		require.Equal(t, "[209 879 75] [300 609 0]", failures[0].Message)
	})
	t.Run("bugs", func(t *testing.T) {
		const maxRounds = 10
		left := maps.Clone(shopBugs)
		for round := 1; len(left) > 0 && round <= maxRounds; round++ {
			tests := "--run=^(" + strings.Join(slices.Sorted(maps.Keys(left)), "|") + ")$"
			for _, f := range s.search(t, tests, fmt.Sprint("--seed=", round), fmt.Sprint("--seeds=", 5*round)) {
				if strings.Contains(fmt.Sprint(f.Statements.Shown), shopBugs[f.Test]) {
					delete(left, f.Test)
				}
				timeline, err := os.ReadFile(strings.TrimSuffix(f.File, ".json") + ".html")
				require.NoError(t, err)
				if f.Test == "TestBugDeadlock" { // the wait for a lock lasts until deadlock_timeout
					require.Regexp(t, `at accounts\.go:\d+: UPDATE accounts [^"]* waits 1(\.\d+)?s: ERROR 40P01`,
						string(timeline))
					require.Regexp(t, `"anchor":\d`, string(timeline), "the page opens on the race")
				}
				file, err := os.ReadFile(f.File)
				require.NoError(t, err)
				require.Regexp(t, `"server db": "PostgreSQL \d+`, string(file))
			}
			require.NoError(t, os.RemoveAll(filepath.Join(s.folder, "testdata")))
		}
		require.Empty(t, left, "not found, or not explained")
	})
}
