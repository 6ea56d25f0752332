package main

import (
	"encoding/json"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/internal/search/gotest/narrative"
)

// kernels describes the bug kernels in testdata/kernels, which are tests that each hold a minimal example of a bug.
// kind is the kind of the test's failure, and delayed is a part of the source line at which a goroutine must be
// delayed.
var kernels = map[string]struct{ kind, delayed string }{
	"TestCheckThenAct":          {"wrong result", "mu.Lock()"},
	"TestLostWakeUp":            {"deadlock", "changed.Wait()"},
	"TestSendAfterClose":        {"crash in test code", "queue <- 1"},
	"TestLockOrder":             {"deadlock", ".Lock()"},
	"TestNestedReadLock":        {"deadlock", "mu.RLock()"},
	"TestAnswerOfCancelledCall": {"leak", ""},
	"TestAddInGoroutine":        {"depends on timing", "all.Add(1)"},
	"TestCloseTwice":            {"crash in test code", "close(stopped)"},
}

// Each bug also has a corrected test, which is the control: any failure of a corrected test is a false alarm.
func TestOwnKernelsFailAndTheirCorrectedFormsDoNot(t *testing.T) {
	need.Nightly(t)
	folder := t.TempDir()
	require.NoError(t, os.CopyFS(folder, os.DirFS("testdata/kernels")))
	t.Chdir(folder)
	code, out := testCommandLine(t, "test", "--leaks", "--seed=1", "--seeds=100", "--for=20m", "--json")
	require.Equal(t, exitcode.Failed, code, out)
	runs, explained := map[string]int{}, map[string]bool{}
	for text := range strings.Lines(out) {
		var line struct {
			Type, Test, Kind string
			Runs             int
			Held             []narrative.Delay // the delays that the failure needs
		}
		require.NoError(t, json.Unmarshal([]byte(text), &line), text)
		switch line.Type {
		case "test":
			runs[line.Test] = line.Runs
		case "failure":
			want, hasBug := kernels[line.Test]
			require.True(t, hasBug, "a false alarm: %s", text)
			atBug := func(d narrative.Delay) bool { return strings.Contains(d.Text, want.delayed) }
			if line.Kind == want.kind && (want.delayed == "" || slices.ContainsFunc(line.Held, atBug)) {
				explained[line.Test] = true
			}
		}
	}
	require.Len(t, runs, 2*len(kernels))
	for test, want := range kernels {
		require.True(t, explained[test], "%s has no %s with a delay at %q:\n%s", test, want.kind, want.delayed, out)
		require.Equal(t, 100, runs[test+"Fixed"], test)
	}
}
