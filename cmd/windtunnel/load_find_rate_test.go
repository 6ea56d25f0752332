package main

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/internal/loadtest/results"
)

func TestFindRateRefusesUnusableFlags(t *testing.T) {
	t.Parallel()
	url := []string{"run", "http://127.0.0.1:1/", "--find-rate"}
	for _, c := range []struct {
		flags []string
		want  string
	}{
		{[]string{"p99 < 200"}, "--find-rate: \"p99 < 200\": 200 "},
		{[]string{"p99 > 200ms"}, "p99 > 200ms gets easier with a higher rate: write <"},
		{[]string{"p99 < 1s and requests > 5"}, "requests > 5 depends on the rate and the length of a step"},
		{[]string{"p99 < 1s or abort"}, "leave out abort"},
		{[]string{"p99{login} < 1s"}, "there is no workflow login"},
		{[]string{"p99 < 1s", "--users", "5"}, "has users, who wait for their responses"},
		{[]string{"p99 < 1s", "--for", "5s"}, "takes 20s or longer"},
		{[]string{"p99 < 1s", "--threshold", "p50 < 1s"}, "joined by and"},
		{[]string{"p99 < 1s", "--key", "a"}, "each step is a job of its own"},
	} {
		code, _, problems := windtunnel(t, append(url[:3:3], c.flags...)...)
		require.Equal(t, exitcode.Usage, code, problems)
		require.Contains(t, problems, c.want)
	}
}

// If --for is too short for the job's long iterations, --find-rate says how much time it needs.
func TestFindRateNamesTheTimeThatLongIterationsNeed(t *testing.T) {
	t.Parallel()
	job := filepath.Join(t.TempDir(), "job.yaml")
	require.NoError(t, os.WriteFile(job, []byte(`{name: a, target: builtin, workflows: [
  {name: apply, rate: 7/s, duration: 1m, steps: [{name: open, pause: 40s}, {name: send}]}]}`), 0o600))
	code, _, problems := windtunnel(t, "run", job, "--find-rate", "p95 < 1s", "--for", "2m")
	require.Equal(t, exitcode.Usage, code, problems)
	require.Contains(t, problems, "takes 16m20s or longer, because its iterations take 40s")
}

// The target serves 200 requests a second, whatever else the machine does: see target.Config.Parallel.
func TestTheHighestRateOfATargetIsFound(t *testing.T) {
	need.RealTime(t)
	target := start(t, "target", "--listen", "127.0.0.1:0", "--latency", "20ms", "--parallel", "4")
	for range need.AtFull(1, 5) {
		out, began := filepath.Join(t.TempDir(), "results.json"), time.Now()
		code, said, problems := windtunnel(t, "run", "http://"+target.address+"/", "--out", out,
			"--find-rate", "p99 < 200ms and error_rate < 1%")
		t.Logf("after %v\n%s%s", time.Since(began).Round(time.Second), said, problems)
		require.Zero(t, code)
		require.Contains(t, said, "is the highest rate that holds")
		found := readResults(t, out).HighestRate
		require.Equal(t, results.LimitTarget, found.Limit)
		require.InEpsilon(t, 200, found.Rate, 0.1, "on a quiet machine it is within 5 %%")
	}
}
