//go:build unix

package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/exitcode"
	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/load/results"
	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/load/target"
)

// full is for CI, which also plays the tests with their full durations.
var full = flag.Bool("full", false, "a datacenter is stopped for 20 s, and silences are the default ones")

// pause returns for how many seconds a datacenter is stopped: longer than its workers may be silent.
func pause() float64 {
	if *full {
		return 20
	}
	return 4
}

// processes is a cluster with a process per node, with short silences, and a target.
type processes struct {
	gate     *node
	managers map[string]*node // by datacenter
	workers  map[string]*node // "dc-a-w1"
	hasty    string           // the datacenter that soon gives up a silent worker, if any
	target   *node
	report   string
}

// timeouts adds those of a datacenter, on which a manager and its workers must agree.
func (p *processes) timeouts(dc string, args ...string) []string {
	switch {
	case *full:
		return append(args, "--stop-within", "4s")
	case dc == p.hasty:
		return silences(args...)
	}
	return patience(args...)
}

// boot starts a cluster that gives up no process because the machine is busy. gate are further arguments of its gate.
func boot(t *testing.T, datacenters int, gate ...string) *processes {
	return bootHasty(t, "", datacenters, gate...)
}

// bootHasty starts a cluster in which one datacenter soon gives up a silent worker.
func bootHasty(t *testing.T, hasty string, datacenters int, gate ...string) *processes {
	p := &processes{managers: map[string]*node{}, workers: map[string]*node{}, hasty: hasty}
	p.report = filepath.Join(t.TempDir(), "target.json")
	p.target = start(t, "target", "--listen", "127.0.0.1:0", "--report", p.report,
		"--json", `{"token": "t0k"}`)
	p.gate = start(t, append([]string{"gate", "--listen", "127.0.0.1:0"}, gate...)...)
	for _, dc := range []string{"dc-a", "dc-b", "dc-c"}[:datacenters] {
		p.manage(t, dc, "127.0.0.1:0")
		for i := range 2 {
			p.work(t, dc, fmt.Sprintf("%s-w%d", dc, i+1))
		}
	}
	return p
}

func (p *processes) manage(t *testing.T, dc, listen string) {
	t.Helper()
	p.managers[dc] = start(t, p.timeouts(dc, "manager", "--datacenter", dc, "--listen", listen,
		"--gate", p.gate.address)...)
}

// work starts a worker with two cores. A workflow with three has a shard on each of two workers, and leaves a core
// free: when a worker is lost, another one can take over at once, however long the machine needs to start a process.
func (p *processes) work(t *testing.T, dc, name string) {
	t.Helper()
	p.workers[name] = start(t, p.timeouts(dc, "worker", "--name", name,
		"--manager", p.managers[dc].address, "--cores", "2")...)
}

// signal sends a signal to all processes of a datacenter.
func (p *processes) signal(t *testing.T, dc string, what syscall.Signal) {
	t.Helper()
	require.NoError(t, p.managers[dc].Process.Signal(what))
	for name, w := range p.workers {
		if strings.HasPrefix(name, dc) {
			require.NoError(t, w.Process.Signal(what))
		}
	}
}

// steady returns a job with one workflow of the given duration. Its thresholds hold even if other tests slow the
// processors down.
func steady(seconds float64) string {
	return fmt.Sprintf(`
name: steady
datacenters: [dc-a, dc-b]
windows: {size: 250ms, drift_tolerance: 50ms, maximum_age: 2s}
thresholds: {send_lag_p99: 1m, not_started: 100%%, unwindowed: 100%%}
workflows:
  - {name: steady, rate: 60/s, duration: %gs, cores: 3, http: {url: /, timeout: 20s}}
`, seconds)
}

const dependentJob = `
name: dependent
datacenters: [dc-a, dc-b, dc-c]
thresholds: {send_lag_p99: 1m, not_started: 100%, unwindowed: 100%}
workflows:
  - {name: browse, after: [login], rate: 60/s, duration: 2s, cores: 2, http: {url: "/browse/${login.token}"}}
  - {name: checkout, after: [browse], rate: 60/s, duration: 1s, http: {url: "/checkout/${login.token}"}}
  - name: login
    rate: 6/s
    duration: 1s
    http: {method: POST, url: /login}
    provide: {token: {json: /token}}
`

// life is a job, an event that happens while its load runs, and the expected result.
type life struct {
	name        string
	datacenters int
	hasty       string // the datacenter in which a worker has to be given up soon
	job         string
	event       func(t *testing.T, p *processes, s *shown)
	state       string
	code        int
	also        func(t *testing.T, r *results.Document, got target.Report)
}

func lives() []life {
	return []life{
		{
			name: "dependent workflows over three datacenters", datacenters: 3, job: dependentJob,
			event: func(*testing.T, *processes, *shown) {},
			state: "COMPLETED", code: exitcode.Held,
			also: func(t *testing.T, r *results.Document, got target.Report) {
				byPath := map[string]uint64{"/login": 6, "/browse/t0k": 120, "/checkout/t0k": 60}
				require.Equal(t, byPath, got.ByPath)
				require.Equal(t, got.Received, r.Requests)
				require.Len(t, r.Workflows, 3)
			},
		}, {
			name: "cancelled in mid-run", datacenters: 2, job: steady(600),
			event: func(t *testing.T, _ *processes, s *shown) {
				require.NoError(t, s.Process.Signal(os.Interrupt))
			},
			state: "CANCELLED", code: exitcode.Cancelled,
			also: func(t *testing.T, r *results.Document, _ target.Report) {
				require.Positive(t, r.Requests, "what was measured is kept")
				require.Contains(t, r.Message, "interrupted")
			},
		}, {
			name: "worker killed and replaced, lost load accepted", datacenters: 2, hasty: "dc-a",
			job: "accept_lost: true" + steady(12),
			event: func(t *testing.T, p *processes, _ *shown) {
				p.workers["dc-a-w1"].kill(t)
				p.work(t, "dc-a", "dc-a-w1")
			},
			state: "COMPLETED", code: exitcode.Held,
			also: func(t *testing.T, r *results.Document, _ target.Report) {
				continued(t, r, "dc-a", "dc-a-w1")
				require.Positive(t, r.Reconciliation[len(r.Reconciliation)-1].UnknownAtMost)
			},
		}, {
			name: "manager killed and restarted", datacenters: 2, job: steady(8),
			event: func(t *testing.T, p *processes, _ *shown) {
				address := p.managers["dc-a"].address
				p.managers["dc-a"].kill(t)
				p.manage(t, "dc-a", address)
			},
			state: "COMPLETED", code: exitcode.Held,
			also: func(t *testing.T, r *results.Document, got target.Report) {
				require.Empty(t, r.Lost, "its workers went on")
				require.Equal(t, got.Received, r.Requests)
			},
		}, {
			name: "worker asked to leave", datacenters: 2, job: steady(12),
			event: func(t *testing.T, p *processes, _ *shown) {
				require.Zero(t, p.workers["dc-a-w1"].stop())
			},
			state: "COMPLETED", code: exitcode.Held,
			also: func(t *testing.T, r *results.Document, got target.Report) {
				require.Equal(t, got.Received, r.Requests, "it handed over what it had")
			},
		}, {
			name: "datacenter stopped", datacenters: 2, hasty: "dc-a", job: steady(pause() + 12),
			event: func(t *testing.T, p *processes, s *shown) {
				t.Cleanup(func() { p.signal(t, "dc-a", syscall.SIGCONT) }) // a stopped process could not end
				p.signal(t, "dc-a", syscall.SIGSTOP)
				s.elapsed(s.elapsed(0) + pause()) // of the other datacenter
				p.signal(t, "dc-a", syscall.SIGCONT)
			},
			state: "COMPLETED", code: exitcode.Incomplete, // the stopped datacenter's load was not sent
			also: func(t *testing.T, r *results.Document, _ target.Report) {
				continued(t, r, "dc-a", "dc-a-w1", "dc-a-w2") // both attempts stopped themselves
			},
		},
	}
}

// lostIn returns the lost attempts by worker, and checks that all are of one datacenter, in which a silent worker is
// soon given up. On a busy machine these may be more than the test has killed.
func lostIn(t *testing.T, r *results.Document, datacenter string) map[string][]results.Lost {
	t.Helper()
	found := map[string][]results.Lost{}
	for _, l := range r.Lost {
		require.Equal(t, datacenter, l.Datacenter, "%+v", r.Lost)
		found[l.Worker] = append(found[l.Worker], l)
	}
	return found
}

// continued checks that these workers of a datacenter were lost, and that others ran the remainders of their load.
func continued(t *testing.T, r *results.Document, datacenter string, workers ...string) {
	t.Helper()
	lost := lostIn(t, r, datacenter)
	for _, worker := range workers {
		require.NotEmpty(t, lost[worker], "%s was not lost: %+v", worker, r.Lost)
		require.NotEmpty(t, lost[worker][0].Next, "nobody ran the remainder: %+v", r.Lost)
	}
}

// Each job ends as expected for the event that happens to it, and its accounting explains what the target received.
func TestJobsEndAsTheyMust(t *testing.T) {
	t.Parallel()
	for _, l := range lives() {
		t.Run(l.name, func(t *testing.T) {
			t.Parallel()
			p := bootHasty(t, l.hasty, l.datacenters)
			out := filepath.Join(t.TempDir(), "results.json")
			job := p.job(t, l.job)
			s := show(t, "run", job, "--gate", p.gate.address, "--out", out)
			s.elapsed(0) // load is running
			l.event(t, p, s)
			code, output := s.end()
			require.FileExists(t, out, output)
			r := readResults(t, out)
			require.Equal(t, l.state, r.State, output)
			require.Equal(t, l.code, code, output)
			require.Equal(t, l.code, r.ExitCode)
			require.Zero(t, p.target.stop())
			got := received(t, p.report)
			explained(t, r, got)
			l.also(t, r, got)
		})
	}
}

// A worker that is killed during a job leaves a bound: what the target received beyond the total is at most what
// the lost workers can have sent since their last applied entries.
func TestKilledWorkerIsNamedAndBounded(t *testing.T) {
	t.Parallel()
	p := bootHasty(t, "dc-a", 0)
	p.manage(t, "dc-a", "127.0.0.1:0")
	p.work(t, "dc-a", "dc-a-w1") // all load is its own
	out := filepath.Join(t.TempDir(), "results.json")
	text := strings.NewReplacer(", dc-b", "", "cores: 3", "cores: 1").Replace(steady(8))
	s := show(t, "run", p.job(t, text), "--gate", p.gate.address, "--out", out, "--settle", "100ms")
	s.elapsed(0)
	p.workers["dc-a-w1"].kill(t)
	p.work(t, "dc-a", "dc-a-w2")
	code, output := s.end()
	require.Equal(t, exitcode.Incomplete, code, output)
	require.Zero(t, p.target.stop())

	r, got := readResults(t, out), received(t, p.report)
	addsUp(t, r)
	require.Equal(t, exitcode.Incomplete, r.ExitCode)
	require.False(t, r.Complete)
	lost := lostIn(t, r, "dc-a")
	require.NotEmpty(t, lost["dc-a-w1"])
	require.Positive(t, lost["dc-a-w1"][0].LastApplied)
	atMost := uint64(0)
	for _, l := range r.Lost {
		atMost += l.AtMost
	}
	require.GreaterOrEqual(t, got.Received+r.Unknown, r.Requests)
	require.LessOrEqual(t, got.Received, r.Requests+atMost)
	require.Contains(t, output, "worker dc-a-w1 in dc-a was lost")
	require.Contains(t, output, fmt.Sprintf("up to %d more requests", lost["dc-a-w1"][0].AtMost))
	require.Contains(t, output, "with an incomplete result")
}

// Clients of one cluster, one after another.
func TestWhatClientsDoWithJobs(t *testing.T) {
	t.Parallel()
	p := boot(t, 2)
	t.Run("a job of another client is shown, followed and cancelled", p.sharesAJob)
	t.Run("follow has thresholds", p.followsWithThresholds)
	t.Run("a job that has ended is not cancelled", p.cancelsTooLate)
}

// job writes a job file for the cluster's target.
func (p *processes) job(t *testing.T, text string) string {
	t.Helper()
	return jobFile(t, strings.TrimSpace(text)+"\ntarget: http://"+p.target.address+"\n")
}

// Everyone who knows a job's id can query it, follow it from any push on, and cancel it.
func (p *processes) sharesAJob(t *testing.T) {
	job := p.job(t, steady(600))
	at := []string{"--gate", p.gate.address}
	for _, command := range []string{"status", "cancel", "follow"} {
		code, _, problems := windtunnel(t, append([]string{command, "nobodys"}, at...)...)
		require.Equal(t, exitcode.Usage, code, problems)
	}
	submitter := show(t, append([]string{"run", job}, at...)...)
	id := submitter.job()
	submitter.elapsed(0)

	code, said, problems := windtunnel(t, append([]string{"status", id, "--json"}, at...)...)
	require.Zero(t, code, problems)
	var status struct{ Job, State string }
	require.NoError(t, json.Unmarshal([]byte(said), &status))
	require.Equal(t, id, status.Job)
	require.Equal(t, "RUNNING", status.State)
	code, said, problems = windtunnel(t, append([]string{"list"}, at...)...)
	require.Zero(t, code, problems)
	require.Regexp(t, "(?m)^"+id+` +RUNNING .* steady$`, said)
	code, said, problems = windtunnel(t, append([]string{"list", "--json"}, at...)...)
	require.Zero(t, code, problems)
	require.NoError(t, json.Unmarshal([]byte(said), &status))
	require.Equal(t, id, status.Job)
	code, _, problems = windtunnel(t, append([]string{"follow", id, "--after", "1000000"}, at...)...)
	require.Equal(t, exitcode.Usage, code, problems)
	bored := show(t, append([]string{"follow", id}, at...)...)
	bored.elapsed(0)
	require.NoError(t, bored.Process.Signal(os.Interrupt))
	code, said = bored.end()
	require.Equal(t, exitcode.Cancelled, code)
	require.Contains(t, said, "continues")
	code, _, problems = windtunnel(t, append([]string{"follow", id, "--threshold", "p95{x} < 1s"}, at...)...)
	require.Equal(t, exitcode.Usage, code, problems)
	require.Contains(t, problems, "there is no workflow x")
	follower := show(t, append([]string{"follow", id, "--after", "2"}, at...)...)
	follower.elapsed(0)

	enough := append([]string{"cancel", id, "--reason", "seen enough"}, at...)
	for range 2 { // cancelling twice has the same effect as once
		code, said, problems = windtunnel(t, enough...)
		require.Zero(t, code, problems)
		require.Contains(t, said, "is cancelled")
	}
	for _, s := range []*shown{submitter, follower} {
		code, output := s.end()
		require.Equal(t, exitcode.Cancelled, code, output)
		require.Contains(t, output, "seen enough")
	}
	code, said, problems = windtunnel(t, append([]string{"status", id}, at...)...)
	require.Zero(t, code, problems)
	require.Contains(t, said, "CANCELLED")
}

// A second client can judge a job by its own conditions, and end it.
func (p *processes) followsWithThresholds(t *testing.T) {
	job := p.job(t, steady(600))
	submitter := show(t, "run", job, "--gate", p.gate.address)
	id := submitter.job()
	submitter.elapsed(0)
	code, said, problems := windtunnel(t, "follow", id, "--gate", p.gate.address, "--threshold", "errors < 1000",
		"--threshold", "requests < 5 or abort after 1s")
	// On a busy machine the requests are sent late, which this command judges, too.
	require.Contains(t, []int{exitcode.Failed, exitcode.Unreliable}, code, said+problems)
	require.Contains(t, said, "✓ errors < 1000")
	require.Contains(t, said, "✗ requests < 5")
	code, said = submitter.end()
	require.Equal(t, exitcode.Cancelled, code, said)
	require.Contains(t, said, "must be < 5")
}

// A gate that does not answer cannot confirm a cancellation, but the user does not have to wait for it.
func TestASecondInterruptGivesUp(t *testing.T) {
	t.Parallel()
	p := boot(t, 2)
	job := p.job(t, steady(600))
	s := show(t, "run", job, "--gate", p.gate.address)
	s.elapsed(0)
	t.Cleanup(func() { _ = p.gate.Process.Signal(syscall.SIGCONT) }) // a stopped process could not end
	require.NoError(t, p.gate.Process.Signal(syscall.SIGSTOP))
	require.NoError(t, s.Process.Signal(os.Interrupt))
	s.until("interrupt again to stop waiting")
	s.until("no answer from the gate") // printed after the time in which a signal still belongs to the first
	require.NoError(t, s.Process.Signal(os.Interrupt))
	code, output := s.end()
	require.Equal(t, exitcode.Cancelled, code, output)
	// A gate that was stopped while it answered may already have sent the answer.
	require.Regexp(t, "may still be running|was not waited for", output)
}

func (p *processes) cancelsTooLate(t *testing.T) {
	job := p.job(t, steady(1))
	s := show(t, "run", job, "--gate", p.gate.address)
	id := s.job()
	code, output := s.end()
	require.Zero(t, code, output)
	code, _, problems := windtunnel(t, "cancel", id, "--gate", p.gate.address)
	require.Equal(t, exitcode.Failed, code)
	require.Contains(t, problems, "had ended before: COMPLETED")
}
