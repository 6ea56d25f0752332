package recheck

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/search/gotest"
	"github.com/windtunnel/windtunnel/internal/search/gotest/narrative"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
	"github.com/windtunnel/windtunnel/internal/simlib/findings/evidence"
	"github.com/windtunnel/windtunnel/internal/simlib/findings/settings"
)

const waitingTest = `package a

const pause = 100 * time.Millisecond

func TestA(t *testing.T) {
	start()
	time.Sleep(pause)
	put()
	check(t)
}
`

// A wait is a sleep or timeout in the code of a test. Each case edits waitingTest as a fix might.
func TestAWaitCountsAsUnchangedOnlyIfTheFixHasNotEditedIt(t *testing.T) {
	module := t.TempDir()
	p, path := gotest.Package{Module: module, Folder: module}, filepath.Join(module, "a_test.go")
	write := func(text string) { require.NoError(t, os.WriteFile(path, []byte(text), 0o600)) }
	write(waitingTest)
	before, s := snapshotOf(p), session{pkg: p}
	s.File.Config = settings.Config{TestFiles: evidence.TestFilesIn(module, module)}.AddTo(nil)
	for _, c := range []struct {
		old, new       string
		alone, compare change // the result without and with --before, which gives the code before the fix
	}{
		{"", "", unchanged, unchanged},
		{"func TestA", "func TestB() { time.Sleep(1) }\nfunc TestA", unknown, unchanged},
		{"(pause)", "(pause) // why\ngroup.Wait()", unknown, unchanged},
		{"100", "200", unknown, changed},
		{"(pause)", "(2 * pause)", unknown, changed},
		{"put()", "put()\ntime.Sleep(pause)", unknown, changed},
		{"time.Sleep(pause)\n\tput()", "put()\ntime.Sleep(pause)", unknown, changed},
		{"time.Sleep(pause)", "for range 3 {\ntime.Sleep(pause)\n}", unknown, changed},
	} {
		text := strings.Replace(waitingTest, c.old, c.new, 1)
		write(text)
		line := 1 + strings.Count(text[:strings.LastIndex(text, "time.Sleep")], "\n")
		timeouts := []narrative.Timeout{{Stack: []overlay.Frame{{File: path, Line: line}}}}
		s.waits = &waitJudge{}
		require.Equal(t, c.alone, s.changeOf(timeouts), text)
		s.waits = &waitJudge{before: before}
		require.Equal(t, c.compare, s.changeOf(timeouts), text)
	}
	write(waitingTest)
	s.waits = &waitJudge{}
	ofProduct := narrative.Timeout{Stack: []overlay.Frame{{File: filepath.Join(module, "a.go"), Line: 1}}}
	require.Equal(t, unknown, s.changeOf([]narrative.Timeout{ofProduct}))
}

// A failure is excused if a delay has outlasted a wait in a test file, and the delays of the originally recorded
// failure were too short for that.
func TestATimeoutExcusesAFailureOnlyIfTheRecordedDelaysWereShorter(t *testing.T) {
	timeouts := []narrative.Timeout{{Stack: []overlay.Frame{{File: "a_test.go"}}, Delayed: time.Millisecond}}
	outlasts := func(timeouts []narrative.Timeout, recorded time.Duration) bool {
		_, ok := outlastedWait(timeouts, recorded)
		return ok
	}
	require.True(t, outlasts(timeouts, time.Millisecond/2))
	require.False(t, outlasts(timeouts, time.Millisecond))
	ofProduct := slices.Clone(timeouts)
	ofProduct[0].Stack = []overlay.Frame{{File: "a.go"}}
	require.False(t, outlasts(ofProduct, 0))
}

// The last two arguments of discounted count the runs that have failed only by such a delay, and the runs that have
// passed.
func TestRunsDelayedPastAnUnchangedTimeoutDoNotRaiseTheFailureRate(t *testing.T) {
	before := settings.Rate{Failed: 30, Runs: 100}
	require.Equal(t, before, discounted(before, 0, 200))
	require.Equal(t, settings.Rate{Failed: 5, Runs: 100}, discounted(before, 50, 150))
	require.Equal(t, settings.Rate{Failed: 1, Runs: 100}, discounted(before, 100, 100))
}
