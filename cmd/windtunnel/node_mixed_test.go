//go:build unix

package main

import (
	"bytes"
	"flag"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/exitcode"
)

var releasedProgram = flag.String("released", "", "play clusters of two versions: the path of a windtunnel of a "+
	"released version, or \"build\" to build all of them from the history of this repository")

// releasedCommits are the released versions.
var releasedCommits = []string{"afa659d", "4fca5a1c"}

// buildReleased builds a released version, and returns its path.
func buildReleased(t *testing.T, commit string) string {
	folder := t.TempDir()
	var archive, problems bytes.Buffer
	pack := exec.Command("git", "archive", commit)
	pack.Dir, pack.Stdout, pack.Stderr = filepath.Join("..", ".."), &archive, &problems
	require.NoError(t, pack.Run(), "%s: a clone with its whole history is needed", &problems)
	unpack := exec.Command("tar", "-x", "-C", folder)
	unpack.Stdin = &archive
	require.NoError(t, unpack.Run())
	program := filepath.Join(folder, "windtunnel")
	build := exec.Command("go", "build", "-o", program, "./cmd/windtunnel")
	build.Dir = folder
	text, err := build.CombinedOutput()
	require.NoError(t, err, "%s", text)
	return program
}

// A cluster is upgraded node by node: each role must work with the others when only it runs the released version,
// and when only it runs this one.
func TestNodesOfTheReleasedVersionWorkWithOurs(t *testing.T) {
	switch *releasedProgram {
	case "":
		t.Log("give -released to play clusters of two versions")
	case "build":
		for _, commit := range releasedCommits {
			t.Run(commit, func(t *testing.T) { worksWithOurs(t, buildReleased(t, commit)) })
		}
	default:
		worksWithOurs(t, *releasedProgram)
	}
}

func worksWithOurs(t *testing.T, program string) {
	if exec.Command(program, "token", "--help").Run() == nil { // the first release has no certificates
		t.Run("new gate with certificates", func(t *testing.T) { t.Parallel(); keepsItsRights(t, program) })
	}
	roles := []string{"gate", "manager", "worker", "run"}
	for _, role := range roles {
		alone, others := map[string]string{role: program}, map[string]string{}
		for _, other := range roles {
			if other != role {
				others[other] = program
			}
		}
		t.Run("old "+role, func(t *testing.T) { t.Parallel(); survivesFailures(t, alone) })
		t.Run("new "+role, func(t *testing.T) { t.Parallel(); survivesFailures(t, others) })
		if role == "gate" { // the first released gate keeps no jobs
			t.Run("upgrade after the gate", func(t *testing.T) { t.Parallel(); restartsAll(t, others) })
		} else {
			t.Run("upgrade of each "+role, func(t *testing.T) { t.Parallel(); restartsAll(t, alone) })
		}
	}
}

const mixedJob = `
name: mixed
target: %s
datacenters: [dc-a, dc-b]
accept_lost: true
thresholds: {send_lag_p99: 1m, not_started: 100%%, unwindowed: 100%%}
workflows:
  - {name: login, rate: 4/s, duration: 500ms, http: {url: /login}, provide: {token: {json: /token}}}
  - {name: steady, after: [login], rate: 200/s, duration: %s, cores: 2, http: {url: "/${login.token}"}}
`

// survivesFailures runs a job during which a worker is replaced and a manager restarts, and another that is
// cancelled.
func survivesFailures(t *testing.T, programs map[string]string) {
	f := startFleet(t, programs, "dc-a")
	run := func(duration string) *process {
		job := jobFile(t, strings.TrimSpace(fmt.Sprintf(mixedJob, f.target.URL, duration)))
		return f.run("run", job, "--gate", f.nodes["gate"].address, "--out", "results.json")
	}
	job := run("30s") // time to start a worker on a busy machine
	f.target.more(t, 100, job)
	f.kill("dc-a-w1")
	f.startWorker("dc-a", "dc-a-w1")
	f.target.more(t, 100, job)
	address := f.nodes["dc-b"].address
	f.kill("dc-b")
	f.startManager("dc-b", address)
	require.Equal(t, exitcode.Held, job.end(), job.output)
	r, received := job.resultsOf(t), f.target.total()
	require.Equal(t, "COMPLETED", r.State, job.output)
	continued(t, r, "dc-a", "dc-a-w1")
	require.GreaterOrEqual(t, received, r.Requests-r.Unknown)
	require.LessOrEqual(t, received, r.Requests+r.Reconciliation[len(r.Reconciliation)-1].UnknownAtMost)

	job = run("10m")
	f.target.more(t, 100, job)
	require.Equal(t, exitcode.Cancelled, job.interrupt(), job.output)
	r = job.resultsOf(t)
	require.Equal(t, "CANCELLED", r.State, job.output)
	received = f.target.total() - received
	require.GreaterOrEqual(t, received, r.Requests-r.Unknown, "a cancelled job is counted exactly")
	require.LessOrEqual(t, received, r.Requests)
}

const urgentJob = `
name: urgent
target: %s
priority: 9
share_target: true
workflows: [{name: steady, rate: 20/s, duration: %s, http: {url: /, timeout: 50s}}]
`

// keepsItsRights upgrades only the gate of a cluster with certificates. Without a policy its clients may do what they
// could before: use any priority and datacenter, and their own jobs, but not those of others.
func keepsItsRights(t *testing.T, program string) {
	f := &fleet{t: t, programs: map[string]string{}, target: newCountingTarget(t), nodes: map[string]*process{}}
	for _, command := range strings.Fields("gate manager worker token run list status follow cancel") {
		f.programs[command] = program
	}
	authority := filepath.Join(t.TempDir(), "authority")
	f.start("gate", "gate", "--listen", "127.0.0.1:0", "--authority", authority, "--data", t.TempDir())
	gate := f.nodes["gate"].address
	token := func(words ...string) string {
		p := f.run(slices.Concat([]string{"token", "--authority", authority, "--out", "token"}, words)...)
		require.Zero(t, p.end(), p.output)
		return "@" + filepath.Join(p.Dir, "token")
	}
	ann, ben := token("client", "ann"), token("client", "ben")
	as := func(client string, args ...string) *process {
		return f.run(append(args, "--gate", gate, "--join", client)...)
	}
	says := func(p *process, code int, text string) {
		t.Helper()
		require.Equal(t, code, p.end(), p.output)
		require.Contains(t, p.output.String(), text)
	}
	job := func(duration string) string { return jobFile(t, fmt.Sprintf(urgentJob, f.target.URL, duration)) }
	f.start("dc-a", "manager", "--datacenter", "dc-a", "--listen", "127.0.0.1:0", "--gate", gate,
		"--join", token("manager"))
	worker := func(name string) {
		f.start(name, "worker", "--name", name, "--manager", f.nodes["dc-a"].address, "--join", token("worker"))
	}
	worker("w1")
	submitted := as(ann, "run", job("20m"), "--detach")
	require.Zero(t, submitted.end(), submitted.output)
	id := jobID.FindStringSubmatch(submitted.output.String())[1]
	f.target.more(t, 10)

	f.kill("gate")
	delete(f.programs, "gate")
	f.restart("gate")
	worker("w2") // gets its certificate from the new gate
	other := as(ben, "run", job("500ms"), "--out", "results.json")
	other.end()
	done := other.resultsOf(t)
	require.Equal(t, "COMPLETED", done.State, other.output)
	for _, command := range []string{"status", "follow", "cancel"} {
		says(as(ben, command, id), exitcode.NotStarted, "the job belongs to ann")
	}
	list := as(ben, "list")
	says(list, 0, done.Job)
	require.NotContains(t, list.output.String(), id)
	says(as(ann, "list"), 0, id)
	says(as(ann, "status", id), 0, "RUNNING")

	f.kill("gate") // and back: the released gate continues what the new one has stored
	f.programs["gate"] = program
	f.restart("gate")
	f.target.more(t, 10)
	says(as(ben, "status", done.Job), 0, "COMPLETED")
	says(as(ann, "cancel", id), 0, "is cancelled")
	follow := as(ann, "follow", id, "--out", "results.json")
	says(follow, exitcode.Cancelled, "CANCELLED")
	require.Equal(t, f.target.total(), done.Requests+follow.resultsOf(t).Requests)
}
