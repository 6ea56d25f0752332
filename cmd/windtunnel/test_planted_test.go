package main

import (
	"bytes"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/internal/gotest/account"
	"github.com/windtunnel/windtunnel/internal/gotest/explain"
)

// planted is a bug to put into a copy of golang.org/x/sync. The module's own tests pass with it, except at times.
type planted struct {
	file  string
	edits [][2]string
	test  string // that finds it
	kind  explain.Kind
	held  string // in a line of the bug, at which a goroutine has to be held back
}

const wellKnownModule = "golang.org/x/sync@v0.24.0"

var plantedBugs = map[string]planted{
	// Between the two locks, a release notifies all waiters but this one.
	"lost wake-up": {
		file: "semaphore/semaphore.go",
		edits: [][2]string{
			{"\tready := make(chan struct{})\n", "\ts.mu.Unlock()\n\tready := make(chan struct{})\n\ts.mu.Lock()\n"},
		},
		test: "TestAllocCancelDoesntStarve",
		kind: explain.Deadlock,
		held: "s.mu.",
	},
	// After the check, and before the lock, the waiter may get what it then never returns.
	"check, then act": {
		file: "semaphore/semaphore.go",
		edits: [][2]string{
			{"\ts.mu.Lock()\n\t\tselect {\n\t\tcase <-ready:\n", "\tselect {\n\t\tcase <-ready:\n\t\t\ts.mu.Lock()\n"},
			{"\t\t\tisFront := ", "\t\t\ts.mu.Lock()\n\t\t\tisFront := "},
		},
		test: "TestWeightedAcquireCanceled",
		kind: explain.WrongResult,
		held: "close(w.ready)", // too late for the check
	},
	// A call has a lock of its own. Do takes it after that of the group, the end of the call takes it before. The test
	// reports the deadlock by itself.
	"lock order": {
		file: "singleflight/singleflight.go",
		edits: [][2]string{
			{"\tdups  int\n", "\tdups  int\n\tmu    sync.Mutex\n"},
			{"\t\tc.dups++\n", "\t\tc.mu.Lock()\n\t\tc.dups++\n\t\tc.mu.Unlock()\n"},
			{
				"\n\t\tg.mu.Lock()\n\t\tdefer",
				"\n\t\tc.mu.Lock()\n\t\tdefer c.mu.Unlock()\n\t\tg.mu.Lock() // after c.mu.Lock()\n\t\tdefer",
			},
		},
		test: "TestGoexitDo",
		kind: explain.WrongResult,
		held: "c.mu.Lock()",
	},
	// Wait returns before the last function has made room for another one.
	"notified too early": {
		file: "errgroup/errgroup.go",
		edits: [][2]string{
			{"\t\t<-g.sem\n\t}\n\tg.wg.Done()\n", "\t\tdefer func() { <-g.sem }()\n\t}\n\tg.wg.Done()\n"},
		},
		test: "TestTryGo",
		kind: explain.Crash,
		held: "<-g.sem",
	},
}

func TestBugsInAWellKnownModuleAreFoundByItsOwnTests(t *testing.T) {
	need.Compiler(t)
	out, err := exec.CommandContext(t.Context(), "go", "mod", "download", "-json", wellKnownModule).Output()
	require.NoError(t, err, "%s", out)
	var module struct{ Dir string }
	require.NoError(t, json.Unmarshal(out, &module))
	for name, bug := range plantedBugs {
		t.Run(name, func(t *testing.T) {
			folder := t.TempDir()
			require.NoError(t, os.CopyFS(folder, os.DirFS(module.Dir)))
			bug.plant(t, folder)
			t.Chdir(folder)
			code, out := testCommandLine(t, "test", "./"+filepath.Dir(bug.file), "--seed", "1", "--seeds", "200",
				"--for", "1m", "--json", "--run", "^"+bug.test+"$")
			require.Equal(t, exitcode.Failed, code, out)
			bug.requireFound(t, out)
		})
	}
}

// plant edits the copy.
func (p planted) plant(t *testing.T, folder string) {
	t.Helper()
	path := filepath.Join(folder, filepath.FromSlash(p.file))
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	for _, edit := range p.edits {
		require.Contains(t, string(text), edit[0], "%s has changed", p.file)
		text = bytes.ReplaceAll(text, []byte(edit[0]), []byte(edit[1]))
	}
	require.NoError(t, os.Chmod(path, 0o600))
	require.NoError(t, os.WriteFile(path, text, 0o600))
	require.NoError(t, os.Chmod(filepath.Dir(path), 0o700)) // for failure files
}

// requireFound requires a failure of the right kind that names a line of the bug.
func (p planted) requireFound(t *testing.T, out string) {
	t.Helper()
	for line := range strings.Lines(out) {
		var found struct {
			Type string `json:"type"`
			Kind string `json:"kind"`
			Held []account.Delay
		}
		require.NoError(t, json.Unmarshal([]byte(line), &found), line)
		if found.Type != "failure" || found.Kind != p.kind.String() {
			continue
		}
		for _, held := range found.Held {
			if held.File == p.file && strings.Contains(held.Text, p.held) {
				return
			}
		}
	}
	t.Errorf("no %v with a delay at %q:\n%s", p.kind, p.held, out)
}
