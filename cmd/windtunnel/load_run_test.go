package main

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/internal/loadtest/audit"
)

const shortJob = `
name: short
target: builtin
datacenters: [dc-a, dc-b]
thresholds: {send_lag_p99: 1m, not_started: 100%, unwindowed: 100%} # other tests may have the processors
workflows:
  - {name: steady, rate: 60/s, duration: 2s, cores: 2, http: {url: /short, timeout: 20s}}
`

func TestRunCountsExactlyWhatTheTargetReceived(t *testing.T) {
	t.Parallel()
	folder := t.TempDir()
	out, report := filepath.Join(folder, "results.json"), filepath.Join(folder, "target.json")
	page := filepath.Join(folder, "run.html")
	code, said, problems := windtunnel(t, "run", jobFile(t, shortJob), "--out", out, "--report", report, "--html", page)
	require.Zero(t, code, "%s%s", said, problems)
	r, got := readResults(t, out), readTargetReport(t, report)
	require.Equal(t, "COMPLETED", r.State)
	require.EqualValues(t, 120, r.Planned)
	require.Equal(t, got.Received, r.Requests)
	require.True(t, got.Complete)
	require.Contains(t, said, fmt.Sprintf("%d of 120 planned", r.Requests))
	require.Equal(t, "60/s for 2s", r.Plan[0].Load)
	sent, planned := uint64(0), uint64(0)
	for _, p := range r.Series.Points {
		sent, planned = sent+*p.Sent, planned+*p.Planned
	}
	require.Equal(t, r.Requests, sent+r.Unwindowed, "each request is in one point")
	require.Equal(t, r.Planned, planned)
	require.Empty(t, problems)
	requireSamePage(t, out, page)
}

// requireSamePage checks that the HTML report made from a result file equals the report that the run wrote.
func requireSamePage(t *testing.T, results, page string) {
	t.Helper()
	written, err := os.ReadFile(page)
	require.NoError(t, err)
	code, said, problems := windtunnel(t, "report", results)
	require.Zero(t, code, problems)
	again := strings.TrimSuffix(results, ".json") + ".html"
	require.Equal(t, "wrote "+again+"\n", said)
	read, err := os.ReadFile(again)
	require.NoError(t, err)
	require.Equal(t, string(written), string(read))
	require.Contains(t, said+string(read), "Response time")

	code, _, problems = windtunnel(t, "report", page)
	require.Equal(t, exitcode.Usage, code)
	require.Contains(t, problems, "not a results.json of windtunnel")
}

func TestOneRequestNeedsNoJobFile(t *testing.T) {
	t.Parallel()
	report := filepath.Join(t.TempDir(), "target.json")
	target := start(t, "target", "--listen", "127.0.0.1:0", "--report", report)
	var exported atomic.Int64
	collector := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		n, _ := io.Copy(io.Discard, r.Body)
		exported.Add(n)
	}))
	defer collector.Close()
	code, out, problems := windtunnel(t, "run", "--url", "http://"+target.address+"/a?b=1,2", "--rate", "50/s",
		"--for", "500ms", "-H", "X-List: 1,2", "-d", `{"a": 1}`, "--otlp", collector.URL)
	require.Contains(t, out, "25 of 25 planned", "%d %s", code, problems)
	require.Empty(t, problems)
	require.NotZero(t, exported.Load(), "metrics are sent at the end at the latest")
	need.Unix(t) // The target writes its report at SIGTERM.
	require.Zero(t, target.stop())
	require.EqualValues(t, 25, readTargetReport(t, report).ByPath["/a"])
}

func TestWrongThresholdsNameTheirFlag(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ threshold, warmUp, problem string }{
		{"p95{x} < 1s", "0s", "--threshold: {x}: there is no workflow x, only request"},
		{"p95 < 400", "0s", `--threshold: "p95 < 400": 400 has no unit`},
		{"p95 < 1s", "5s", "--warm-up: 5s: must be shorter than the load: 5s"},
	} {
		code, _, problems := windtunnel(t, "run", "--url", "http://127.0.0.1:1/", "--for", "5s",
			"--threshold", c.threshold, "--warm-up", c.warmUp)
		require.Equal(t, exitcode.Usage, code)
		require.Contains(t, problems, c.problem)
	}
}

func TestACrossedThresholdEndsTheRun(t *testing.T) {
	t.Parallel()
	folder := t.TempDir()
	target := start(t, "target", "--listen", "127.0.0.1:0", "--fail", "0.5")
	file := func(name string) string { return filepath.Join(folder, name) }
	job := strings.NewReplacer("builtin", "http://"+target.address, "duration: 2s", "duration: 5m").Replace(shortJob)
	code, out, problems := windtunnel(t, "run", jobFile(t, job), "--threshold", "error_rate < 10% or abort after 1s",
		"--threshold", "requests > 1", "--out", file("r.json"),
		"--markdown", file("r.md"), "--junit", file("r.xml"), "--csv", file("r.csv"), "--json", file("r.jsonl"))
	require.Equal(t, exitcode.Failed, code, "%s%s", out, problems)
	require.Contains(t, out, "✗ error_rate < 10%")
	require.Contains(t, out, "✓ requests > 1")
	r := readResults(t, file("r.json"))
	require.Equal(t, "CANCELLED", r.State)
	require.Contains(t, r.Message, "must be < 10%")
	for name, want := range map[string]string{
		"r.md": "| ❌ | `error_rate < 10%` |", "r.xml": `name="requests &gt; 1"`,
		"r.csv": "time,second", "r.jsonl": `{"time":`,
	} {
		text, err := os.ReadFile(file(name))
		require.NoError(t, err)
		require.Contains(t, string(text), want)
	}
	code, out, problems = windtunnel(t, "compare", file("r.json"), file("r.json"), "--fail-if", "max > 1%")
	require.Zero(t, code, problems)
	require.Contains(t, out, "+0.0%")
	code, _, problems = windtunnel(t, "compare", file("r.json"), file("r.md"))
	require.Equal(t, exitcode.Usage, code)
	require.Contains(t, problems, "r.md: not a results.json")
}

func TestInterruptedRunCancelsItsJobAndLeavesNothingBehind(t *testing.T) {
	need.Unix(t)
	t.Parallel()
	folder := t.TempDir()
	out, report := filepath.Join(folder, "results.json"), filepath.Join(folder, "target.json")
	job := strings.Replace(shortJob, "duration: 2s", "duration: 10m", 1)
	run := startCommand(t, "run", jobFile(t, job), "--report", report, "--out", out)
	run.awaitElapsed(0) // load is running
	require.NoError(t, run.Process.Signal(os.Interrupt))
	code, output := run.end()
	require.Equal(t, 130, code, output)
	require.Contains(t, output, "short CANCELLED after")
	r, got := readResults(t, out), readTargetReport(t, report)
	require.Equal(t, "CANCELLED", r.State)
	require.Equal(t, 130, r.ExitCode)
	require.True(t, got.Complete, "the target was not shut down cleanly")
	require.NoError(t, audit.AddsUp(r))
	require.NoError(t, audit.CheckReceived(r, got.Received))
}

func TestMistakesAreReportedBeforeAnythingStarts(t *testing.T) {
	t.Parallel()
	job := func(old, replaced string) string {
		return jobFile(t, strings.Replace(shortJob, old, replaced, 1))
	}
	elsewhere := job("builtin", "http://127.0.0.1:1")
	taken := start(t, "gate", "--listen", "127.0.0.1:0").address
	config := jobFile(t, "listne: 127.0.0.1:0\n")
	for name, mistake := range map[string]struct {
		args []string
		code int
		says string
	}{
		"nothing to send": {[]string{"run"}, 2, "--url"},
		// The load comes from a job file or from flags, but not from both.
		"both":            {[]string{"run", elsewhere, "--stages", "5/s:1s"}, 2, "leave out"},
		"a bad rate":      {[]string{"run", "--url", "http://127.0.0.1:1", "--rate", "fast"}, 2, "--rate"},
		"no port":         {[]string{"status", "j1", "--gate", "127.0.0.1"}, 2, "HOST:PORT"},
		"no such file":    {[]string{"run", "missing.yaml"}, 2, "missing.yaml"},
		"unknown command": {[]string{"rum"}, 2, "rum"},
		"unknown key":     {[]string{"run", job("name: short", "speed: 3")}, 2, ":2:1: speed: unknown key"},
		"negative rate":   {[]string{"run", job("60/s", "-3/s")}, 2, "400/s"},
		"no unit":         {[]string{"run", job("duration: 2s", "duration: 2")}, 2, "unit"},
		// --report needs the built-in target.
		"report, other target": {[]string{"run", elsewhere, "--report", "x"}, 2, "builtin"},
		"no gate is listening": {[]string{"run", elsewhere,
			"--gate", "127.0.0.1:1", "--connect", "300ms"}, 3, "127.0.0.1:1"},
		"address in use":      {[]string{"gate", "--listen", taken}, 3, "in use"},
		"up: address in use":  {[]string{"up", "--listen", taken}, 3, "in use"},
		"no cores":            {[]string{"worker", "--name", "w", "--cores", "0"}, 2, "must be 1 to 65536"},
		"failure rate over 1": {[]string{"target", "--fail", "2"}, 2, "must be 0 to 1"},
		"only a port":         {[]string{"target", "--listen", "8080"}, 2, "HOST:PORT"},
		"unknown flag":        {[]string{"gate", "--config", config}, 2, "listne"},
		"unknown scenario":    {[]string{"sim", "nothing"}, 2, "`windtunnel scenarios` lists all"},
		"unknown strategy":    {[]string{"sim", "--strategy", "luck"}, 2, "random"},
		"no failure file":     {[]string{"replay", "missing.json"}, 2, "missing.json"},
	} {
		t.Run(name, func(t *testing.T) {
			code, out, problems := windtunnel(t, mistake.args...)
			require.Equal(t, mistake.code, code, "%s%s", out, problems)
			require.Contains(t, problems, mistake.says)
		})
	}
}

// A node takes its flags from the command line, then the environment, then a file.
func TestFlagsComeFromTheEnvironmentAndAFile(t *testing.T) {
	config := jobFile(t, "listen: 127.0.0.1:0\nname: from-file\n")
	require.Contains(t, start(t, "gate", "--config", config).firstLine, "gate from-file listens on 127.0.0.1:")
	t.Setenv("WINDTUNNEL_NAME", "from-env")
	require.Contains(t, start(t, "gate", "--config", config).firstLine, "gate from-env listens on")
	require.Contains(t, start(t, "gate", "--config", config, "--name", "asked").firstLine, "gate asked listens on")
}
