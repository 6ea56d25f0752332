package deployed

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
)

const dependentJob = `name: dependent
target: ` + targetURL + `
datacenters: [dc-a, dc-b, dc-c]
workflows:
  - {name: browse, after: [login], rate: 60/s, duration: 2s, cores: 2, http: {url: "/browse/${login.token}"}}
  - {name: checkout, after: [browse], rate: 60/s, duration: 1s, http: {url: "/checkout/${login.token}"}}
  - name: login
    rate: 6/s
    duration: 1s
    http: {method: POST, url: /login}
    provide: {token: {json: /token}}
`

func TestWorkflowsDependOnEachOtherOverThreeDatacenters(t *testing.T) {
	f := newFleet(t)
	f.startGate("gate")
	f.startDatacenters("dc-a", "dc-b", "dc-c")
	f.run(dependentJob).completes(186)
	require.Equal(t, map[string]uint64{"/login": 6, "/browse/t0k": 120, "/checkout/t0k": 60}, f.target.counts())
}

// The helpers: steadyJob returns a job with 20 requests a second, awaitLoad waits until requests were sent, completes
// requires a number of requests, and requireExit requires an exit code and texts in the output.
func TestClientsQueryFollowCancelAndInterruptJobs(t *testing.T) {
	f := newFleet(t)
	f.startGate("gate")
	f.startDatacenters("dc-a")
	f.checkSharedJob()
	f.checkFollowerThresholds()

	job := f.run(steadyJob(time.Second, "dc-a"))
	id := job.awaitJobID()
	job.completes(20)
	f.launch("cancel", id).requireExit(exitcode.Failed, "had ended before: COMPLETED")

	r := f.run(steadyJob(time.Hour, "dc-a")).awaitLoad().interrupt().result(exitcode.Cancelled, "CANCELLED")
	require.Positive(t, r.Requests, "what was measured is kept")
	require.Contains(t, r.Message, "interrupted")

	// A gate that does not respond cannot confirm a cancellation, but the user does not have to wait for it.
	job = f.run(steadyJob(time.Hour, "dc-a")).awaitLoad()
	f.nodes["gate"].Pause()
	f.await(job.interrupt().Node, "(?s)interrupt again to stop waiting.*no (answer|response) from the gate")
	job.interrupt().requireExit(exitcode.Cancelled, "may still be running")
}

// Everyone who knows a job's id can query it, follow it from any push on, and cancel it.
func (f *fleet) checkSharedJob() {
	for _, command := range []string{"status", "cancel", "follow"} {
		f.launch(command, "nobodys").requireExit(exitcode.Usage)
	}
	submitter := f.run(steadyJob(time.Hour, "dc-a")).awaitLoad()
	id := submitter.awaitJobID()
	for _, args := range [][]string{{"status", id, "--json"}, {"list", "--json"}} {
		var status struct{ Job, State string }
		require.NoError(f.t, json.Unmarshal([]byte(f.launch(args...).requireExit(0)), &status))
		require.Equal(f.t, id+" RUNNING", status.Job+" "+status.State)
	}
	require.Regexp(f.t, "(?m)^"+id+` +RUNNING .* steady$`, f.launch("list").requireExit(0))
	f.launch("follow", id, "--after", "1000000").requireExit(exitcode.Usage)
	f.launch("follow", id).awaitLoad().interrupt().requireExit(exitcode.Cancelled, "continues")
	f.launch("follow", id, "--threshold", "p95{x} < 1s").requireExit(exitcode.Usage, "there is no workflow x")
	follower := f.launch("follow", id, "--after", "2").awaitLoad()
	for range 2 { // cancelling twice has the same effect as once
		f.launch("cancel", id, "--reason", "seen enough").requireExit(0, "is cancelled")
	}
	submitter.requireExit(exitcode.Cancelled, "seen enough")
	follower.requireExit(exitcode.Cancelled, "seen enough")
	f.launch("status", id).requireExit(0, "CANCELLED")
}

// A second client can judge a job by its own conditions, and end it.
func (f *fleet) checkFollowerThresholds() {
	submitter := f.run(steadyJob(time.Hour, "dc-a")).awaitLoad()
	id := submitter.awaitJobID()
	f.launch("follow", id, "--threshold", "errors < 1000", "--threshold", "requests < 5 or abort after 1s").
		requireExit(exitcode.Failed, "✓ errors < 1000", "✗ requests < 5")
	submitter.requireExit(exitcode.Cancelled, "must be < 5")
}
