//go:build unix

package main

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/load/results"
	"github.com/windtunnel/windtunnel/core/protocol"
)

// chaosJob is what its client and the target know about a job.
type chaosJob struct {
	name string
	team *team

	// Its client writes these.
	id        string    // empty if it was not accepted
	submitted time.Time // when the client had the id
	result    *results.Document
	output    string

	// The target writes these, under the lock of the chaos.
	received uint64
	started  time.Time     // when the first request arrived
	running  chan struct{} // closed then
}

// A job takes one of the four workers of each datacenter, so four jobs run at a time and the others wait.
const chaosJobFile = `name: %[1]s
target: %[2]s
share_target: true
datacenters: [dc-a, dc-b]
deadline: 1m
workflows:
  - {name: steady, rate: 20/s, duration: %[3]ds, http: {url: /%[1]s, timeout: 2s}}
`

// receive is the target.
func (c *chaos) receive(_ http.ResponseWriter, r *http.Request) {
	c.mu.Lock()
	defer c.mu.Unlock()
	job := c.jobs[strings.TrimPrefix(r.URL.Path, "/")]
	if job == nil {
		c.t.Errorf("the target has a request of no job: %s", r.URL)
		return
	}
	if job.received++; job.received == 1 {
		job.started = time.Now()
		close(job.running)
	}
}

// allJobs returns copies of the jobs, ordered by name. The clients must have ended.
func (c *chaos) allJobs() (jobs []chaosJob) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, name := range slices.Sorted(maps.Keys(c.jobs)) {
		jobs = append(jobs, *c.jobs[name])
	}
	return jobs
}

// runAs runs a command to its end, as the client with this token.
func (c *chaos) runAs(token string, args ...string) *process {
	p := c.run(append(args, "--gate", c.gates, "--join", token)...)
	<-p.ended
	return p
}

// runJobs is one client of a team, which submits a job as soon as its last one has ended. Another client of the team
// follows each job, and cancels one of four while it runs.
func (c *chaos) runJobs(of *team, client int) {
	own, colleague := of.clients[client], of.clients[(client+1)%len(of.clients)]
	for n := 0; time.Now().Before(c.end); n++ {
		job := &chaosJob{name: fmt.Sprintf("%s-%d-%d", of.name, client, n), team: of, running: make(chan struct{})}
		c.mu.Lock()
		c.jobs[job.name] = job
		c.mu.Unlock()
		kind := (client + n) % 4
		if c.submit(job, own, 2+2*kind); job.id == "" {
			c.log("%s: not submitted: %s", job.name, job.output)
			time.Sleep(time.Second)
			continue
		}
		followed := make(chan struct{})
		go func() {
			defer close(followed)
			c.follow(job, colleague)
		}()
		select {
		case <-job.running:
			c.strangers.Go(func() { c.tryAsStranger(job) })
			if kind == 3 {
				time.Sleep(2 * time.Second)
				c.runAs(colleague, "cancel", job.id)
			}
		case <-time.After(time.Until(c.end)):
			c.runAs(colleague, "cancel", job.id)
		case <-followed:
		}
		<-followed
	}
}

var jobID = regexp.MustCompile(`(?m)^(?:job )?(j[0-9a-z]+)(?: |$)`)

// submit submits a job. If the answer is lost, it looks for the job in the list.
func (c *chaos) submit(job *chaosJob, token string, seconds int) {
	defer func() { job.submitted = time.Now() }()
	p := c.runAs(token, "run", jobFile(c.t, fmt.Sprintf(chaosJobFile, job.name, c.target.URL, seconds)), "--detach")
	job.output = p.output.String()
	if id := jobID.FindStringSubmatch(job.output); p.end() == 0 && id != nil {
		job.id = id[1]
		return
	}
	for range maxTries {
		if p = c.runAs(token, "list", "--json", "--limit", "100"); p.end() == 0 {
			break
		}
		time.Sleep(time.Second)
	}
	for line := range strings.Lines(p.output.String()) {
		var listed listedJob
		if json.Unmarshal([]byte(line), &listed) == nil && listed.Name == job.name {
			job.id = listed.Job
		}
	}
}

// maxTries is how often a command is started: it may give up while the gates are away.
const maxTries = 20

// follow waits for the result of a job.
func (c *chaos) follow(job *chaosJob, token string) {
	for range maxTries {
		p := c.runAs(token, "follow", job.id, "--out", "results.json")
		job.output += p.output.String()
		result, err := results.Read(filepath.Join(p.Dir, "results.json"))
		if err == nil && slices.Contains(terminalStates(), result.State) {
			job.result = result
			return
		}
		time.Sleep(time.Second)
	}
}

func terminalStates() (names []string) {
	for state := range protocol.JobCompleted + 10 {
		if state.Terminal() {
			names = append(names, state.String())
		}
	}
	return names
}
