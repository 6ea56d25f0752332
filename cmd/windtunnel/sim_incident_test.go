//go:build unix

package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/internal/loadtest/results"
	"github.com/windtunnel/windtunnel/sim/mutate"
)

// failoverBug is a mutant, the node that must be killed to trigger it, and the event that the kill causes.
type failoverBug struct{ mutant, victim, event string }

var failoverBugs = []failoverBug{
	{"gate-job-never-handed-over", "manager", "manager restarted in dc-a"},
	{"manager-successor-from-the-start", "worker", "worker lost: worker in dc-a"},
	{"gate-restart-forgets-closed-windows", "gate", "gate replaced"},
}

// This test kills a node of a real cluster that has a bug. `windtunnel sim --incident` must find the bug in simulation
// from the job's result alone. With -record, the test saves the results for testdata/incidents.
func TestTheResultOfARealIncidentLeadsToItsBug(t *testing.T) {
	need.Full(t)
	t.Parallel()
	bugs := failoverBugs[:need.AtFull(1, len(failoverBugs))]
	program, switches := buildWithBugs(t, bugs)
	for _, bug := range bugs {
		t.Run(bug.mutant, func(t *testing.T) {
			t.Parallel()
			f := &fleet{t: t, target: newCountingTarget(t), nodes: map[string]*process{}}
			f.prepare = func(c *exec.Cmd) { c.Path, c.Env = program, append(c.Env, switches[bug.mutant]) }
			calm, disturbed := f.causeIncident(bug.victim)
			search := func(file string, seeds int) []string {
				return []string{"sim", "--incident", file, "--seed=1", fmt.Sprint("--seeds=", seeds), "--stop-early",
					"--shrink=1s"}
			}

			found := f.run(search(disturbed, 300)...)
			require.Equal(t, exitcode.Failed, found.awaitExit())
			require.Contains(t, found.output.String(), bug.event)
			t.Logf("%s\nCPU time: %v", found.output, found.ProcessState.UserTime()+found.ProcessState.SystemTime())

			seeds := need.AtFull(20, 100)
			require.Zero(t, f.run(search(calm, seeds)...).awaitExit(),
				"without the incident's events, the bug is hidden")
			code, out, problems := windtunnel(t, search(disturbed, seeds)...)
			require.Zero(t, code, "without the bug:\n%s%s", out, problems)

			require.NoError(t, os.Remove(disturbed), "the replay must not need the incident's file")
			file := regexp.MustCompile(`out/incident-\S+\.json`).FindString(found.output.String())
			require.Equal(t, exitcode.Failed, f.run("replay", filepath.Join(found.Dir, file)).awaitExit())
		})
	}
	// f39a7f30 is the commit of an earlier release, whose failure files must still replay.
	t.Run("a failure file of f39a7f30", func(t *testing.T) {
		file, err := filepath.Abs("../../testdata/released/f39a7f30/failures/incident.json")
		require.NoError(t, err)
		replay := exec.CommandContext(t.Context(), program, "replay", file)
		replay.Dir, replay.Env = t.TempDir(), append(os.Environ(), switches["gate-job-never-handed-over"])
		printed, _ := replay.CombinedOutput()
		require.Equal(t, exitcode.Failed, replay.ProcessState.ExitCode(), "%s", printed)
		require.Contains(t, string(printed), `"a job ends after its load" broken`)
		code, out, problems := windtunnel(t, "replay", file)
		want := exitcode.OK
		// Without the bug, the run may take another path and leave recorded choices unused.
		if strings.Contains(out, "replayed: cannot tell") {
			want = exitcode.NotStarted
		}
		require.Equal(t, want, code, "without the bug:\n%s%s", out, problems)
	})
}

// buildWithBugs builds the command with mutants, and returns the variable of the environment that activates each.
func buildWithBugs(t *testing.T, bugs []failoverBug) (program string, switches map[string]string) {
	root, err := filepath.Abs("../..")
	require.NoError(t, err)
	var mutants []mutate.Mutant
	for _, bug := range bugs {
		text, err := os.ReadFile(filepath.Join(root, "testdata", "mutants", bug.mutant+".txtar"))
		require.NoError(t, err)
		m, err := mutate.Parse(text)
		require.NoError(t, err)
		mutants = append(mutants, m)
	}
	overlay, switches, err := mutate.ApplySwitched(root, t.TempDir(), mutants)
	require.NoError(t, err)
	require.Len(t, switches, len(bugs))
	program = filepath.Join(t.TempDir(), "windtunnel")
	build := exec.CommandContext(t.Context(), "go", "build", "-overlay", overlay, "-o", program, ".")
	out, err := build.CombinedOutput()
	require.NoError(t, err, "%s", out)
	return program, switches
}

const incidentJob = `name: checkout
target: %s
datacenters: [dc-a]
deadline: 40s
workflows: [{name: steady, rate: 20/s, duration: 22s, cores: 2, http: {url: /private}}]
`

// causeIncident runs a job twice, and kills a node during the second run. It returns the files of the two results.
func (f *fleet) causeIncident(victim string) (calm, disturbed string) {
	t := f.t
	f.start("gate", "gate", "--listen", "127.0.0.1:0", "--data", t.TempDir())
	gate := f.nodes["gate"].address
	f.start("manager", "manager", "--datacenter", "dc-a", "--listen", "127.0.0.1:0", "--gate", gate)
	for _, name := range []string{"worker", "spare"} {
		f.start(name, "worker", "--name", name, "--manager", f.nodes["manager"].address)
	}
	run := []string{"run", jobFile(t, fmt.Sprintf(incidentJob, f.target.URL)), "--gate", gate, "--out", "results.json"}
	first := f.run(run...)
	first.await(t, jobID)
	code, record, problems := windtunnel(t, "status", jobID.FindStringSubmatch(first.output.String())[1],
		"--gate", gate, "--incident")
	require.Zero(t, code, problems)
	require.NotContains(t, record, "private")
	require.Zero(t, f.run("sim", "--incident", jobFile(t, record), "--seed=1", "--seeds=1").awaitExit())
	first.awaitExit()

	second := f.run(run...)
	f.target.awaitRequests(t, 50, second)
	f.kill(victim)
	if victim != "worker" {
		f.restart(victim)
	}
	second.awaitExit()
	require.NotEmpty(t, second.resultsOf(t).Incident.Events)
	calm, disturbed = filepath.Join(first.Dir, "results.json"), filepath.Join(second.Dir, "results.json")
	recordIncident(t, second, victim+" killed")
	return calm, disturbed
}

// recordIncident saves the result of a run for testdata/incidents, with -record.
func recordIncident(t *testing.T, run *process, name string) {
	if need.Record() == "" {
		return
	}
	result := run.resultsOf(t)
	result.Series = nil
	text, err := results.Encode(result)
	require.NoError(t, err)
	path := filepath.Join(need.Record(), strings.ReplaceAll(name, " ", "-")+".json")
	require.NoError(t, os.WriteFile(path, text, 0o644))
}

// This test reproduces some rows of "When something fails" in docs/operating/outages.md with real processes. Package
// scenarios tests all rows in simulation.
func TestARealOutageIsReproduced(t *testing.T) {
	need.RealTime(t)
	t.Parallel()
	for _, c := range []struct {
		name, load string // load is the duration of the job's load
		happen     func(f *fleet)
		event      string
		outcome    string
	}{
		{"a worker stalls", "10s", func(f *fleet) {
			worker := f.nodes["dc-b-w1"].Process
			require.NoError(f.t, worker.Signal(syscall.SIGSTOP))
			require.True(f.t, f.nodes["dc-b"].awaitOutput(regexp.MustCompile(`suspected`)))
			require.NoError(f.t, worker.Signal(syscall.SIGCONT))
		}, "worker silent: dc-b-w1 in dc-b", "COMPLETED, all requests accounted for"},
		{"all workers of a datacenter", "24s", func(f *fleet) {
			f.kill("dc-b-w1")
			f.kill("dc-b-w2")
		}, "no workers in dc-b", "PARTIAL"},
		{"the gate restarts without a ledger", "20s", func(f *fleet) {
			f.kill("gate")
			f.restart("gate")
		}, "gate lost", "still RUNNING"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			f := &fleet{t: t, target: newCountingTarget(t), nodes: map[string]*process{}}
			f.start("gate", "gate", "--listen", "127.0.0.1:0")
			for _, dc := range []string{"dc-a", "dc-b"} {
				f.start(dc, "manager", "--datacenter", dc, "--listen", "127.0.0.1:0", "--gate", f.nodes["gate"].address)
				for _, name := range []string{dc + "-w1", dc + "-w2"} {
					f.start(name, "worker", "--name", name, "--cores", "1", "--manager", f.nodes[dc].address)
					require.True(t, f.nodes[name].awaitOutput(regexp.MustCompile(`connected to the manager`)))
				}
			}
			job := fmt.Sprintf("name: outage\ntarget: %s\ndatacenters: [dc-a, dc-b]\n"+
				"workflows: [{name: steady, rate: 10/s, duration: %s, http: {url: /}}]\n", f.target.URL, c.load)
			run := f.run("run", jobFile(t, job), "--gate", f.nodes["gate"].address, "--out", "results.json")
			f.target.awaitRequests(t, 25, run)
			c.happen(f)
			run.awaitExit()
			recordIncident(t, run, c.name)

			search := f.run("sim", "--incident", filepath.Join(run.Dir, "results.json"), "--seed=1", "--seeds=6")
			require.Zero(t, search.awaitExit())
			require.Contains(t, search.output.String(), c.event)
			require.Regexp(t, `[1-6] of 6 runs had the incident's outcome: `+c.outcome, search.output.String())
			t.Log(search.output)
		})
	}
}
