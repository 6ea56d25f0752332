package nodes

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
	"github.com/windtunnel/windtunnel/sim/choice"
)

// copyOfTestFolder returns a copy of folder that the operating system account under which guests run can read.
func copyOfTestFolder(t *testing.T, folder, pattern string) string {
	copied, err := os.MkdirTemp("", pattern)
	require.NoError(t, err)
	t.Cleanup(func() { os.RemoveAll(copied) })
	require.NoError(t, os.Chmod(copied, 0o755))
	require.NoError(t, os.CopyFS(copied, os.DirFS(folder)))
	return copied
}

// TestTheFilesOfGuests runs each test of testdata/files, in which guests use a simulated disk. After a power cut, a
// database must lose data if, and only if, it does not sync every write.
func TestTheFilesOfGuests(t *testing.T) {
	need.Postgres(t)
	need.Redis(t)
	all := buildTestRun(t, "testdata/files", "")
	run := func(t *testing.T, name, folder string, chooser choice.Chooser) overlay.Result {
		r := all
		r.Test.Test, r.Test.Folder, r.Chooser = "^"+name+"$", folder, chooser
		result, err := r.Start(t.Context())
		require.NoError(t, err)
		require.True(t, result.Passed, "%s%+v", result.Output, result.Records.Node)
		return result
	}
	mayLose := map[string]bool{
		"TestPostgres": false, "TestPostgresWithoutFsync": true, "TestRedisAlways": false, "TestRedisEverySecond": true,
	}
	listed, err := exec.CommandContext(t.Context(), all.Test.Binary, "-test.list", "^Test").Output()
	require.NoError(t, err)
	for name := range strings.FieldsSeq(string(listed)) {
		t.Run(name, func(t *testing.T) {
			want, isDatabase := mayLose[name]
			if !isDatabase {
				run(t, name, all.Test.Folder, choice.NewSeeded(1))
				return
			}
			result := run(t, name, all.Test.Folder, losesAll{})
			require.Equal(t, want, strings.Contains(string(result.Output), "lost: true"), "%s", result.Output)
			require.Equal(t, want, hasLoss(result, "pg_wal/") || hasLoss(result, "/data/appendonlydir/"), result.Faults)
			for seed := range uint64(3) {
				if !want {
					result := run(t, name, all.Test.Folder, choice.NewSeeded(seed))
					require.Contains(t, string(result.Output), "lost: false")
				}
			}
		})
	}
	t.Run("in the report", func(t *testing.T) {
		faults := run(t, "TestThePowerFailsAtAnOperation", all.Test.Folder, losesAll{}).Faults
		require.Len(t, faults, 1)
		require.Equal(t, "the power fails after a write to /b", faults[0].Text)
		require.Equal(t, []overlay.Loss{{What: "the creation of /b is lost"}}, faults[0].Lost)
	})
	t.Run("in two folders", func(t *testing.T) {
		const name = "TestNothingOfTheMachineShows"
		first := run(t, name, all.Test.Folder, choice.NewSeeded(1))
		other := copyOfTestFolder(t, all.Test.Folder, "a-longer-name")
		require.NoError(t, os.Mkdir(filepath.Join(other, "service", "__pycache__"), 0o755))
		second := run(t, name, other, choice.NewSeeded(1))
		require.Contains(t, string(first.Output), "Inode:")
		require.Equal(t, string(first.Output), string(second.Output))
		require.Equal(t, first.Hash, second.Hash)
	})
}

// hasLoss reports whether the report of a run names a lost change of a file.
func hasLoss(result overlay.Result, file string) bool {
	return slices.ContainsFunc(result.Faults, func(f overlay.Fault) bool {
		return slices.ContainsFunc(f.Lost, func(l overlay.Loss) bool { return strings.Contains(l.What, file) })
	})
}

// losesAll takes the second alternative of each choice: a power cut then loses everything that was not synced.
type losesAll struct{}

func (losesAll) Choose(c choice.Choice) int { return min(1, c.Alternatives-1) }
