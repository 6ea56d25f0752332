//go:build unix

package main

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/ledger"
	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/loadtest/certificates"
	"github.com/windtunnel/windtunnel/internal/loadtest/storage"
	"github.com/windtunnel/windtunnel/internal/process/group"
)

// startCluster starts a gate with further arguments, a manager, and a worker with two cores.
//
// Each recoverFrom function of this file tests one row of the table "Recovering a cluster" on the recovery page,
// docs/operating/outages.md. Its trial (see node_recovery_page_test.go) has the row's messages and commands:
// r.awaitNextMessage waits for the next message, and r.runScript(r.command()) runs the next command.
func (r *trial) startCluster(gate ...string) {
	r.start("gate", append([]string{"gate", "--listen", "127.0.0.1:0", "--retention", "1h"}, gate...)...)
	r.set("WINDTUNNEL_GATE", r.nodes["gate"].address)
	r.startManager("dc-a", "127.0.0.1:0")
	r.start("worker", withTestTimings("worker", "--name", "w", "--cores", "2", "--manager", r.nodes["dc-a"].address)...)
}

const recoveryJob = `name: %s
target: %s
share_target: true
datacenters: [dc-a]
deadline: 30m
workflows: [{name: steady, rate: 20/s, duration: %s, cores: %d, http: {method: POST, url: /, body: x%s, timeout: 50s}}]
`

// runJob starts the client of a job whose requests have a body of the given size.
func (r *trial) runJob(name, duration string, cores, bytes int) *process {
	file := jobFile(r.t, fmt.Sprintf(recoveryJob, name, r.target.URL, duration, cores, strings.Repeat("x", bytes)))
	return r.run("run", file, "--gate", r.nodes["gate"].address, "--connect", "5m", "--out", "results.json")
}

// startJob returns the client and the id of a job that the gate has accepted, and that does not end by itself.
func (r *trial) startJob(name string, cores int) (client *process, id string) {
	client = r.runJob(name, "20m", cores, 0)
	client.await(r.t, jobID)
	return client, jobID.FindStringSubmatch(client.output.String())[1]
}

// startLoad is like startJob, and waits until the job sends load.
func (r *trial) startLoad(name string) (client *process, id string) {
	client, id = r.startJob(name, 1)
	client.awaitProgress()
	return client, id
}

// completes waits for a client, and returns the id of its job, which must have sent requests.
func (r *trial) completes(client *process) (id string, requests uint64) {
	r.t.Helper()
	client.awaitExit()
	result := client.resultsOf(r.t)
	require.Equal(r.t, "COMPLETED", result.State)
	require.NotZero(r.t, result.Requests)
	return result.Job, result.Requests
}

// worksAgain checks that no earlier load runs or holds a core: a new job gets all cores, and the target receives only
// that job's requests. Earlier requests that were still in transit may arrive during a first job.
func (r *trial) worksAgain() {
	r.t.Helper()
	r.completes(r.runJob("first", "250ms", 2, 0))
	before := r.target.total()
	_, requests := r.completes(r.runJob("second", "500ms", 2, 0))
	require.Equal(r.t, requests, r.target.total()-before)
}

// losesNothing checks that a job still sends load, and cancels it. Its result must count every request that the target
// has received from it. others is the number of requests that other jobs have sent to the target.
func (r *trial) losesNothing(id string, others uint64) {
	r.t.Helper()
	r.target.awaitRequests(r.t, 10)
	cancel := r.run("cancel", id, "--gate", r.nodes["gate"].address)
	for tries := 1; cancel.awaitExit() != 0; tries++ { // the gate may not lead yet
		require.Less(r.t, tries, 600, cancel.output)
		time.Sleep(time.Second / 2)
		cancel = r.run(cancel.Args[1:]...)
	}
	follow := r.run("follow", id, "--gate", r.nodes["gate"].address, "--out", "results.json")
	require.Equal(r.t, exitcode.Cancelled, follow.awaitExit())
	result := follow.resultsOf(r.t)
	require.Zero(r.t, result.Unknown) // requests with an unknown outcome
	require.Equal(r.t, r.target.total(), result.Requests+others)
}

// stop shuts a node down.
func (r *trial) stop(name string) {
	_ = r.nodes[name].Process.Signal(syscall.SIGTERM)
	<-r.nodes[name].ended
}

// smallDisk returns a directory on a file system of 4 MiB, which only this test has mounted.
func smallDisk(t *testing.T) string {
	dir := t.TempDir()
	holder := exec.Command("unshare", "--map-root-user", "--mount", "sh", "-c",
		`mount -t tmpfs -o size=4m tmpfs "$0" && echo mounted && exec sleep 3600`, dir)
	said, err := holder.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, group.Guard(holder))
	if err = holder.Start(); err == nil {
		t.Cleanup(func() {
			_ = holder.Process.Kill()
			_ = holder.Wait()
		})
		_, err = bufio.NewReader(said).ReadString('\n')
	}
	if err != nil {
		t.Skipf("this machine cannot mount a private file system with unshare: %v", err)
	}
	return fmt.Sprintf("/proc/%d/root%s", holder.Process.Pid, dir)
}

func recoverFromAFullDisk(r *trial) {
	disk := smallDisk(r.t)
	results := r.set("RESULTS", filepath.Join(disk, "results"))
	r.startCluster("--data", disk, "--results", results)
	running, id := r.startLoad("running")
	old, then := filepath.Join(results, "j1.json"), time.Now().AddDate(0, -2, 0)
	require.ErrorIs(r.t, os.WriteFile(old, make([]byte, 4<<20), 0o600), syscall.ENOSPC)
	require.NoError(r.t, os.Chtimes(old, then, then))
	large := r.runJob("large", "250ms", 1, 200<<10) // the ledger's file has no free pages for this job
	r.awaitNextMessage(r.nodes["gate"])
	r.awaitNextMessage(r.nodes["gate"])
	r.awaitNextMessage(running)
	r.runScript(r.command())
	_, requests := r.completes(large)
	r.losesNothing(id, requests)
}

func recoverFromADamagedFile(r *trial) {
	data := r.set("DATA", r.t.TempDir())
	r.startCluster("--data", data)
	client, _ := r.startLoad("running")
	r.kill("gate")
	require.NoError(r.t, os.Truncate(filepath.Join(data, storage.FileName), int64(3*os.Getpagesize())))
	refused := r.run(r.nodes["gate"].Args[1:]...)
	require.Equal(r.t, exitcode.NotStarted, refused.awaitExit())
	r.awaitNextMessage(refused)
	r.runScript(r.command())
	r.restart("gate")
	r.endWithoutTheirJobs(client)
	r.worksAgain()
}

var clientGateTimeout = client.DefaultConfig().GateTimeout

// endWithoutTheirJobs checks that clients whose jobs were lost end with the next message from the recovery page, and
// write their partial results.
func (r *trial) endWithoutTheirJobs(clients ...*process) {
	r.t.Helper()
	message := r.message()
	for _, client := range clients {
		require.Equal(r.t, exitcode.Incomplete, client.awaitExit())
		if time.Since(client.started) < clientGateTimeout { // on a busy machine, it may give up before a gate responds
			client.await(r.t, message)
		}
		require.False(r.t, client.resultsOf(r.t).Complete)
	}
}

// checkRestore simulates the loss of a ledger and restores it, with a job in each state. backup is called while two
// jobs run and one waits. restore is called later, stops the gate, and returns what drop-unfinished has printed.
func (r *trial) checkRestore(backup func(), restore func() string) {
	ended, requests := r.completes(r.runJob("ended", "250ms", 1, 0))
	running, _ := r.startLoad("running")
	cancelled, _ := r.startLoad("cancelled")
	waiting, _ := r.startJob("waiting", 1)
	backup()
	require.Equal(r.t, exitcode.Cancelled, cancelled.interrupt())
	waiting.awaitProgress()
	later, _ := r.startJob("later", 1)

	dropped := restore()
	require.Regexp(r.t, `(?m) RUNNING .* running$`, dropped)
	require.Regexp(r.t, `(?m) RUNNING .* cancelled$`, dropped)
	require.Regexp(r.t, `(?m) waiting$`, dropped)
	require.Contains(r.t, dropped, "3 unfinished jobs are dropped, and 1 that have ended are kept")
	r.restart("gate")
	r.endWithoutTheirJobs(running, waiting, later)
	r.worksAgain()
	r.stillHas(ended, requests)
}

// stillHas checks that the gate has the result of a job.
func (r *trial) stillHas(id string, requests uint64) {
	r.t.Helper()
	_, kept := r.completes(r.run("follow", id, "--gate", r.nodes["gate"].address, "--out", "results.json"))
	require.Equal(r.t, requests, kept)
}

func recoverFromALostFile(r *trial) {
	data := r.set("DATA", filepath.Join(r.t.TempDir(), "data"))
	r.set("BACKUP", filepath.Join(r.t.TempDir(), "backup.db"))
	r.startCluster("--data", data)
	r.checkRestore(func() {
		r.stop("gate")
		r.runScript(r.command())
		r.restart("gate")
	}, func() string {
		r.kill("gate")
		require.NoError(r.t, os.RemoveAll(data))
		return r.runScript(r.command())
	})
}

func recoverFromAnUnreadableJob(r *trial) {
	data := r.t.TempDir()
	r.startCluster("--data", data)
	client, id := r.startLoad("unreadable")
	r.set("JOB", id)
	r.stop("gate")
	file, err := storage.Open(data)
	require.NoError(r.t, err)
	token, err := file.Claim(r.t.Context())
	require.NoError(r.t, err)
	change := ledger.Change{Key: "job/" + id + "/state", Value: []byte("\xff")}
	require.NoError(r.t, file.Commit(r.t.Context(), token, []ledger.Change{change}))
	require.NoError(r.t, file.Close())
	r.restart("gate")
	r.awaitNextMessage(r.nodes["gate"])
	r.awaitNextMessage(client)
	require.NotZero(r.t, client.awaitExit())
	r.completes(r.runJob("other", "250ms", 1, 0))
	script, answer := r.command(), r.message()
	output, _ := r.tryScript(script)
	require.Regexp(r.t, answer, output)
	r.worksAgain()
}

// joinManager starts a manager with a token.
func (r *trial) joinManager(token string) *process {
	return r.run("manager", "--datacenter", "dc-a", "--listen", "127.0.0.1:0", "--gate", r.nodes["gate"].address,
		"--join", "@"+token)
}

// tokenOf creates a certificate authority in a directory, as of the time at. It returns a file with a token that is
// valid for a day.
func (r *trial) tokenOf(authority string, at time.Time) string {
	made, err := certificates.CreateAuthority(authority, func() time.Time { return at })
	require.NoError(r.t, err)
	text, err := made.NewToken("manager", "", 24*time.Hour)
	require.NoError(r.t, err)
	file := filepath.Join(r.t.TempDir(), "token")
	require.NoError(r.t, os.WriteFile(file, []byte(text), 0o600))
	return file
}

var connected = regexp.MustCompile(`connected to the gate`)

func recoverFromAnExpiredToken(r *trial) {
	authority := r.set("AUTHORITY", filepath.Join(r.t.TempDir(), "authority"))
	token := r.set("TOKEN", r.tokenOf(authority, time.Now().AddDate(0, 0, -2)))
	r.start("gate", "gate", "--listen", "127.0.0.1:0", "--authority", authority)
	refused := r.joinManager(token)
	require.Equal(r.t, exitcode.NotStarted, refused.awaitExit())
	r.awaitNextMessage(refused)
	r.runScript(r.command())
	r.joinManager(token).await(r.t, connected)
}

func recoverFromAnotherAuthority(r *trial) {
	token := r.tokenOf(r.set("COPY", filepath.Join(r.t.TempDir(), "copy")), time.Now())
	authority := r.set("AUTHORITY", filepath.Join(r.t.TempDir(), "authority"))
	r.start("gate", "gate", "--listen", "127.0.0.1:0", "--authority", authority)
	r.awaitNextMessage(r.joinManager(token))
	r.stop("gate")
	r.runScript(r.command())
	r.restart("gate")
	r.joinManager(token).await(r.t, connected)
}
