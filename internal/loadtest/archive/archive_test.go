package archive

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/loadtest/results"
	"github.com/windtunnel/windtunnel/internal/loadtest/series"
)

// result returns the result of a job that was started some days ago.
func result(job string, days int) *results.Document {
	p99, started := 12.5, time.Now().Add(-time.Duration(days)*24*time.Hour)
	return &results.Document{
		Job: job, Name: "shop", Owner: "ann", Team: "retail", State: "COMPLETED", Started: &started,
		Requests: 100, Failed: 2, Unknown: 1,
		Latency: results.Quantiles{P99: &p99}, Series: &series.Series{StepMS: 1000, Points: make([]series.Point, 50)},
	}
}

func (a *Archive) jobs() (jobs []string) {
	for _, kept := range a.List() {
		jobs = append(jobs, kept.Job)
	}
	return jobs
}

func TestResultsAreKeptWithinTheLimits(t *testing.T) {
	var logged strings.Builder
	folder, log := t.TempDir(), slog.New(slog.NewTextHandler(&logged, nil))
	a, err := Open(folder, Limits{Age: 10 * 24 * time.Hour}, log)
	require.NoError(t, err)
	for i, days := range []int{3, 1, 11, 2} {
		require.NoError(t, a.Add(result(fmt.Sprintf("j%d", i), days)))
	}
	a.Expire(time.Now())
	require.Equal(t, []string{"j1", "j3", "j0"}, a.jobs(), "the newest first, without the one that is too old")
	require.NoFileExists(t, filepath.Join(folder, "j2.json"))

	require.NoError(t, os.WriteFile(filepath.Join(folder, "notes.json"), []byte("{}"), 0o600))
	again, err := Open(folder, Limits{}, log)
	require.NoError(t, err)
	require.Equal(t, a.List(), again.List())
	require.Contains(t, logged.String(), "notes.json")
	kept := again.List()[0]
	require.Equal(t, "retail", kept.Team)
	require.Equal(t, [2]uint64{100, 3}, [2]uint64{kept.Requests, kept.Errors})
	require.Equal(t, 12500*time.Microsecond, kept.P99)

	file, owner, ok := again.Read("j1")
	require.True(t, ok)
	require.Equal(t, "ann", owner)
	small, err := Open(folder, Limits{Bytes: int64(len(file))}, log)
	require.NoError(t, err)
	require.Equal(t, []string{"j1"}, small.jobs())
	require.FileExists(t, filepath.Join(folder, "notes.json"), "a file that is not a result is never deleted")
	_, _, ok = small.Read("../secret")
	require.False(t, ok)
	require.Error(t, small.Add(result("../secret", 0)))
}

func TestTheLastResultExpiresToo(t *testing.T) {
	folder := t.TempDir()
	a, err := Open(folder, Limits{Age: time.Hour}, slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	long := result("j1", 1)
	long.ElapsedMS = float64((24 * time.Hour).Milliseconds())
	require.NoError(t, a.Add(long))
	a.expireAt(long.Started.Add(25 * time.Hour))
	require.Equal(t, []string{"j1"}, a.jobs(), "its age counts from the end of the job")
	a.expireAt(long.Started.Add(25*time.Hour + time.Second))
	require.Empty(t, a.jobs())
	require.NoFileExists(t, filepath.Join(folder, "j1.json"))
}

// expireAfter takes the time of the wall clock, and the time that has really passed since its last call.
func TestAJumpOfTheClockDeletesNoResult(t *testing.T) {
	const day = 24 * time.Hour
	var logged strings.Builder
	folder, log := t.TempDir(), slog.New(slog.NewTextHandler(&logged, nil))
	a, err := Open(folder, Limits{Age: 90 * day}, log)
	require.NoError(t, err)
	require.NoError(t, a.Add(result("j1", 1)))
	ahead := time.Now().Round(0).Add(100 * day)
	a.expireAfter(ahead, time.Second)
	require.Equal(t, []string{"j1"}, a.jobs())
	require.Contains(t, logged.String(), "the clock has jumped ahead")

	a.clock = openClock(folder, ahead) // a restart
	a.expireAfter(ahead, 0)
	require.Equal(t, []string{"j1"}, a.jobs())
	a.expireAfter(ahead.Add(90*day), 90*day)
	require.Empty(t, a.jobs(), "time that has really passed counts")
}

// A result that was stored while the wall clock was far behind must not expire when the clock is corrected.
func TestAResultOfAClockThatWasBehindSurvivesItsCorrection(t *testing.T) {
	const day = 24 * time.Hour
	a, err := Open(t.TempDir(), Limits{Age: 90 * day}, slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	now := time.Now().Round(0)
	a.expireAfter(now.Add(-100*day), time.Second)
	require.NoError(t, a.Add(result("j1", 100)))
	a.expireAfter(now, time.Second)
	require.Equal(t, []string{"j1"}, a.jobs())
}
