package hosts

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/loadtest/audit"
	"github.com/windtunnel/windtunnel/internal/loadtest/results"
)

const rate = 6 // requests a second, in all datacenters together

// jobFile is the template of a job file. With its thresholds, the exit code depends only on what was lost, and not on
// what was late.
const jobFile = `name: %[1]s
target: http://target:8080
thresholds: {send_lag_p99: 1m, not_started: 100%%, unwindowed: 100%%}
workflows:
  - {name: steady, rate: %[2]d/s, duration: %[3]v, http: {url: "/%[1]s?n=${counter}"}}
`

// job is a process of `windtunnel run`.
type job struct {
	*process
	f       *fleet
	name    string
	planned uint64 // the number of requests that the job is to send
}

// submit starts a job from jobFile, with the given lines appended to the file.
func (f *fleet) submit(lasts time.Duration, lines ...string) *job {
	return f.submitFile(lasts, func(name string) string {
		return fmt.Sprintf(jobFile, name, rate, lasts) + strings.Join(lines, "\n")
	})
}

func (f *fleet) submitFile(lasts time.Duration, text func(name string) string) *job {
	f.jobs++
	j := &job{f: f, name: fmt.Sprint("job-", f.jobs), planned: uint64(rate * lasts.Seconds())}
	require.NoError(f.t, os.WriteFile(filepath.Join(f.folder, j.name+".yaml"), []byte(text(j.name)), 0o600))
	j.process = f.launch("run", j.name+".yaml", "--out", j.name+".json")
	return j
}

// run submits a job, and returns when the target has had three seconds of its load.
func (f *fleet) run(lasts time.Duration, lines ...string) *job {
	j := f.submit(lasts, lines...)
	f.await("load", func() bool { return len(j.arrivals()) >= 3*rate })
	return j
}

// onlyJob returns the id of the only job that the gate lists.
func (f *fleet) onlyJob() string {
	list := f.launch("list", "--json")
	require.Zero(f.t, list.wait())
	var listed struct{ Job string }
	require.NoError(f.t, json.Unmarshal([]byte(list.output()), &listed))
	return listed.Job
}

// arrivals returns the requests of the job that the target has received.
func (j *job) arrivals() []arrival { return j.f.target.arrivalsOf(j.name) }

// requestTimesOf returns when the requests of a worker have reached the target. It fails the test if there are none.
func (j *job) requestTimesOf(worker string) (times []time.Time) {
	for _, a := range j.arrivals() {
		if a.sender == j.f.host(worker).address {
			times = append(times, a.at)
		}
	}
	require.NotEmpty(j.t, times, "%s has sent nothing", worker)
	return times
}

// result waits for the command, checks its exit code and the job's state, and returns its result. The result must
// account for the number of requests that the target has received, and no request may have arrived twice.
func (j *job) result(code int, state string) *results.Document {
	t, exited := j.t, j.wait()
	data, err := os.ReadFile(filepath.Join(j.f.folder, j.name+".json"))
	require.NoError(t, err)
	r, err := results.Parse(j.name, data)
	require.NoError(t, err)
	arrivals := j.arrivals()
	t.Logf("%s, exit code %d: %d of %d requests are counted, and the target has %d",
		r.State, exited, r.Requests, j.planned, len(arrivals))
	require.Equal(t, state, r.State)
	require.Equal(t, code, exited)
	require.NoError(t, audit.CheckReceived(r, uint64(len(arrivals))))
	if state != "RUNNING" { // While a job runs, its totals are ahead of its windows, so they do not add up.
		require.NoError(t, audit.AddsUp(r))
	}
	seen := map[string]bool{}
	for _, a := range arrivals {
		require.False(t, seen[a.query], "request %s has arrived twice", a.query)
		seen[a.query] = true
	}
	return r
}

// requireNoLoss requires that each planned request is sent once and counted once, and that no worker is lost.
func (j *job) requireNoLoss() *results.Document {
	r := j.result(exitcode.OK, "COMPLETED")
	require.True(j.t, r.Complete)
	require.Empty(j.t, r.Lost)
	require.Equal(j.t, j.planned, r.OK)
	require.Len(j.t, j.arrivals(), int(j.planned))
	return r
}
