package deployed

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/loadtest/certificates"
	"github.com/windtunnel/windtunnel/internal/loadtest/results"
	"github.com/windtunnel/windtunnel/sim/cluster"
)

// chaos is a control plane with certificates and a policy, in which anything may happen to any server, while the
// clients of several teams run one job after another.
type chaos struct {
	*fleet
	ledger string    // the ledger in etcd; empty: there is one gate, whose ledger is a file
	end    time.Time // when the faults end; jobs that wait are cancelled then
	teams  []*team

	mu       sync.Mutex
	jobs     []*chaosJob
	attempts int // how often teams have tried to see the jobs of other teams
}

// chaosJob is what its client knows about a job.
type chaosJob struct {
	name      string // also the path of its requests
	team      *team
	id        string    // empty if it was not accepted
	submitted time.Time // when the client had the id
	result    *results.Document
	output    string
}

func TestChaosWithOneGate(t *testing.T) { playChaos(t, 1) }

func TestChaosWithThreeGates(t *testing.T) { playChaos(t, 3) }

// playChaos runs jobs under faults. At the end it compares, for every job, what its client was told, what the ledger
// says and what the target counted. No team may have seen a job of another team, and all teams must have had the same
// share of the cluster. The environment variable CHAOS says how long the faults last.
func playChaos(t *testing.T, gates int) {
	c := &chaos{fleet: newFleet(t)}
	lasts, err := time.ParseDuration(cmp.Or(os.Getenv("CHAOS"), "1m"))
	require.NoError(t, err)
	c.startServers(gates, lasts+time.Hour)
	c.end = time.Now().Add(lasts)
	var clients sync.WaitGroup
	for _, team := range c.teams {
		for i := range team.clients {
			clients.Go(func() { c.runJobs(team, i) })
		}
	}
	c.Disturb(cluster.PowerCuts, cluster.Crashes, cluster.Pauses, cluster.Partitions, cluster.Cuts, cluster.SlowLinks,
		cluster.SlowDisks, cluster.Clocks, cluster.LostReplies, cluster.StalledReplies, cluster.PausedReaders,
		cluster.BlackHoles, cluster.VanishingHosts, cluster.BadLookups)
	time.Sleep(lasts)
	c.Calm()
	clients.Wait()
	c.judgePrivacy()
	c.judgeShares()
	c.judgeCounts()
}

// startServers starts the gates, and in each of two datacenters two managers and four workers.
func (c *chaos) startServers(gates int, valid time.Duration) {
	folder := filepath.Join(c.t.TempDir(), "authority")
	authority, err := certificates.CreateAuthority(folder, time.Now)
	require.NoError(c.t, err)
	files, err := os.ReadDir(folder)
	require.NoError(c.t, err)
	join := func(role, name string) string {
		token, err := authority.NewToken(role, name, valid)
		require.NoError(c.t, err)
		return "--join=" + token
	}
	c.teams = newTeams(func(name string) string { return join("client", name) })
	keep := "--data=/data" // the flag that says where the gates keep their ledger
	if gates > 1 {
		c.ledger = c.startEtcd()
		keep = "--ledger=" + c.ledger
	}
	for n := range gates {
		name := fmt.Sprintf("gate-%d", n+1)
		disk := c.machine(name).Disk()
		disk.WriteFile("/etc/policy.yaml", []byte(policyOf(c.teams)))
		for _, file := range files {
			data, err := os.ReadFile(filepath.Join(folder, file.Name()))
			require.NoError(c.t, err)
			disk.WriteFile("/authority/"+file.Name(), data)
		}
		c.startGate(name, "--name", name, keep, "--authority", "/authority", "--policy", "/etc/policy.yaml",
			"--results", "/results", "--retention", valid.String())
	}
	for _, dc := range []string{"dc-a", "dc-b"} {
		for n := range 2 {
			c.startManager(dc, fmt.Sprintf("%s-m%d", dc, n+1), join("manager", ""))
		}
		for n := range 4 {
			c.startWorker(dc, fmt.Sprintf("%s-w%d", dc, n+1), join("worker", ""))
		}
	}
	time.Sleep(5 * time.Second)
}

// A job takes one of the four workers of each datacenter, so four jobs run at a time and the others wait.
const chaosJobFile = `name: %[1]s
target: ` + targetURL + `
share_target: true
datacenters: [dc-a, dc-b]
deadline: 1m
workflows:
  - {name: steady, rate: 10/s, duration: %[2]ds, http: {url: /%[1]s, timeout: 2s}}
`

// runJobs is one client of a team, which submits a job as soon as its previous job has ended. Another client of the
// team follows each job, and cancels one job in four while it runs.
func (c *chaos) runJobs(of *team, client int) {
	own, colleague := of.clients[client], of.clients[(client+1)%len(of.clients)]
	for n := 0; time.Now().Before(c.end); n++ {
		job := &chaosJob{name: fmt.Sprintf("%s-%d-%d", of.name, client, n), team: of}
		c.mu.Lock()
		c.jobs = append(c.jobs, job)
		c.mu.Unlock()
		kind := (client + n) % 4
		c.submitJob(job, own, 2+2*kind)
		if job.id == "" {
			time.Sleep(time.Second)
			continue
		}
		followed := make(chan struct{})
		go func() {
			defer close(followed)
			job.result, job.output = c.awaitResult(job.id, colleague)
		}()
		select {
		case <-c.target.firstRequest("/" + job.name):
			c.tryAsStranger(job) // another team tries a command on this job
			if kind == 3 {
				time.Sleep(2 * time.Second)
				c.launch("cancel", job.id, colleague).awaitExit()
			}
		case <-time.After(time.Until(c.end)):
			c.launch("cancel", job.id, colleague).awaitExit()
		case <-followed:
		}
		<-followed
	}
}

// submitJob submits a job. If the response is lost, it looks for the job in the list.
func (c *chaos) submitJob(job *chaosJob, join string, seconds int) {
	defer func() { job.submitted = time.Now() }()
	output, code := c.run(fmt.Sprintf(chaosJobFile, job.name, seconds), "--detach", join).awaitExit()
	job.output = output
	if id := regexp.MustCompile(jobID).FindStringSubmatch(output); code == 0 && id != nil {
		job.id = id[1]
		return
	}
	for range maxTries {
		output, code = c.launch("list", "--json", "--limit", "100", join).awaitExit()
		if code == 0 {
			break
		}
		time.Sleep(time.Second)
	}
	for line := range strings.Lines(output) {
		var listed struct{ Job, Name string }
		if json.Unmarshal([]byte(line), &listed) == nil && listed.Name == job.name {
			job.id = listed.Job
		}
	}
}
