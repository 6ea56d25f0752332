package storage

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/ledger"
	"github.com/windtunnel/windtunnel/internal/dev/interrupt"
)

// interruptedFolder is the environment variable that gives the ledger's folder to the child process. The test checks
// each state in which a kill of that process could leave the folder.
const interruptedFolder = "WINDTUNNEL_TEST_LEDGER"

// change sets two records, which belong together, to a value.
func change(ctx context.Context, folder, value string) error {
	f, err := Open(folder)
	if err != nil {
		return err
	}
	token, err := f.Claim(ctx)
	if err == nil {
		err = f.Commit(ctx, token, []ledger.Change{
			{Key: "a", Value: []byte(value)}, {Key: "b", Value: slices.Repeat([]byte(value), 9000)},
		})
	}
	if err != nil {
		return err
	}
	return f.Close()
}

// A process may be killed between any two writes. The next process finds an intact ledger, with all of a commit or none
// of it.
func TestALedgerIsWholeWhereverItsProcessIsKilled(t *testing.T) {
	for name, program := range map[string]struct {
		before string // the value of the records; "" if there is no ledger yet
		run    func(folder string) error
		after  string
	}{
		"created": {"", func(folder string) error { return change(t.Context(), folder, "x") }, "x"},
		"changed": {"x", func(folder string) error { return change(t.Context(), folder, "y") }, "y"},
		"compact": {"x", Compact, "x"},
		"copied": {"x", func(folder string) error {
			f, err := OpenStopped(folder)
			if err != nil {
				return err
			}
			return f.Backup(filepath.Join(folder, "copy", FileName))
		}, "x"},
	} {
		t.Run(name, func(t *testing.T) {
			if folder := os.Getenv(interruptedFolder); folder != "" {
				require.NoError(t, program.run(folder))
				return
			}
			folder := t.TempDir()
			require.NoError(t, os.Mkdir(filepath.Join(folder, "copy"), 0o700))
			if program.before != "" {
				require.NoError(t, change(t.Context(), folder, program.before))
			}
			command := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
			command.Env = append(os.Environ(), interruptedFolder+"="+folder)
			states, err := interrupt.States(command, folder, t.TempDir())
			require.NoError(t, err)
			require.Greater(t, len(states), 3)
			for i, state := range states {
				got := valueIn(t, state)
				require.Contains(t, []string{program.before, program.after}, got, "state %d", i)
				if copied := filepath.Join(state, "copy"); i > 0 && hasLedgerFile(copied) {
					require.Equal(t, program.after, valueIn(t, copied), "state %d", i)
				}
			}
			require.Equal(t, program.after, valueIn(t, states[len(states)-1]))
		})
	}
}

func hasLedgerFile(folder string) bool {
	_, err := os.Stat(filepath.Join(folder, FileName))
	return err == nil
}

// valueIn returns the value of the records in a folder, as the next process finds them.
func valueIn(t *testing.T, folder string) string {
	t.Helper()
	f, err := Open(folder)
	require.NoError(t, err)
	defer func() { require.NoError(t, f.Close()) }()
	require.NoError(t, f.Verify())
	found := map[string]string{}
	require.NoError(t, f.Read(t.Context(), func(key string, value []byte) error {
		found[key] = string(value[:1])
		return nil
	}))
	require.Equal(t, found["a"], found["b"], "only a part of a commit is stored")
	return found["a"]
}
