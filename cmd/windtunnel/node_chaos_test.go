//go:build unix

package main

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/load/results"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/internal/etcdcluster"
	"github.com/windtunnel/windtunnel/internal/link"
)

var (
	chaosTime  = flag.Duration("chaos", 0, "disturb a cluster of real processes for so long")
	chaosSeed  = flag.Uint64("chaos.seed", 1, "decides which failures happen, and when")
	chaosLogs  = flag.String("chaos.logs", "", "an existing folder for what each process prints")
	chaosGates = flag.Int("chaos.gates", 1, "one gate has its jobs in a file; several have them in etcd")
)

// chaos is a cluster of real processes, in which any process may be killed or paused, and any connection cut, held or
// slowed, while clients run one job after another. With several gates, this includes the members of their etcd.
type chaos struct {
	t     *testing.T
	began time.Time
	data  string               // directory, or address in etcd
	etcd  *etcdcluster.Cluster // nil with one gate
	// etcdBusy is held while members of etcd are disturbed.
	etcdBusy sync.Mutex
	target   *httptest.Server
	members  []*member // the gates are the first ones
	gates    string    // their addresses

	processes atomic.Uint64 // that have ended

	mu       sync.Mutex
	received map[string]uint64 // by path, which is the job's name
}

// member is one node of the cluster. It is reached through its link only.
type member struct {
	name string
	args []string
	link *link.Link
	busy sync.Mutex // held while it is disturbed
	now  *process
}

// chaosJobs is how many jobs run at the same time, each with 40 requests a second.
const chaosJobs = 3

// TestChaos compares at the end, for every job, what its client was told, what the ledger says and what the target
// counted.
func TestChaos(t *testing.T) {
	if *chaosTime == 0 {
		t.Skip("takes as long as -chaos says; make chaos plays it")
	}
	c := startChaos(t)
	t.Logf("seed %d, began at %s", *chaosSeed, c.began.Format(time.DateTime))
	random := rand.New(rand.NewPCG(*chaosSeed, 0))
	end := c.began.Add(*chaosTime)
	var clients sync.WaitGroup
	outcomes := make([][]*chaosResult, chaosJobs)
	for i := range chaosJobs {
		clients.Go(func() {
			for n := 0; time.Now().Before(end); n++ {
				outcomes[i] = append(outcomes[i], c.runJob(fmt.Sprintf("job-%d-%d", i, n), (i+n)%4))
			}
		})
	}
	var faults sync.WaitGroup
	for time.Now().Before(end) {
		time.Sleep(time.Duration(500+random.IntN(4000)) * time.Millisecond)
		disturb := c.drawFault(random)
		faults.Go(disturb)
	}
	faults.Wait()
	clients.Wait()
	c.judge(slices.Concat(outcomes...))
}

func startChaos(t *testing.T) *chaos {
	c := &chaos{t: t, began: time.Now(), data: t.TempDir(), received: map[string]uint64{}}
	c.target = httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.received[strings.TrimPrefix(r.URL.Path, "/")]++
	}))
	t.Cleanup(c.target.Close)
	c.startGates()
	for _, dc := range []string{"dc-a", "dc-b"} {
		var managers []string
		for n := range 2 {
			name := fmt.Sprintf("%s-m%d", dc, n+1)
			m := c.add(name, silences("manager", "--name", name, "--datacenter", dc, "--listen", "127.0.0.1:0",
				"--gate", c.gates)...)
			managers = append(managers, m.link.Address())
		}
		for n := range 4 {
			name := fmt.Sprintf("%s-w%d", dc, n+1)
			c.add(name, silences("worker", "--name", name, "--manager", strings.Join(managers, ","))...)
		}
	}
	return c
}

func (c *chaos) startGates() {
	keep := []string{"--data", c.data}
	if *chaosGates > 1 {
		c.etcd = startEtcd(c.t, 3)
		c.data = "etcd://" + strings.Join(c.etcd.Endpoints(), ",") + "/chaos"
		keep = []string{"--ledger", c.data, "--lease", "3s"}
	}
	var gates []string
	for n := range *chaosGates {
		name := fmt.Sprintf("gate-%d", n+1)
		m := c.add(name, append([]string{"gate", "--name", name, "--listen", "127.0.0.1:0",
			"--retention", (*chaosTime + time.Hour).String()}, keep...)...)
		gates = append(gates, m.link.Address())
	}
	c.gates = strings.Join(gates, ",")
}

func (c *chaos) add(name string, args ...string) *member {
	way, err := link.Open()
	require.NoError(c.t, err)
	c.t.Cleanup(way.Close)
	m := &member{name: name, args: args, link: way}
	c.members = append(c.members, m)
	c.start(m)
	return m
}

// run starts a process that ends with the test at the latest.
func (c *chaos) run(args ...string) *process {
	p := &process{Cmd: command(c.t, args...), output: newTranscript(), ended: make(chan struct{})}
	p.Stdout, p.Stderr = p.output, p.output.log()
	if err := p.Start(); err != nil {
		panic(err) // a goroutine of the test may not end it
	}
	go func() {
		_ = p.Wait()
		if *chaosLogs != "" {
			name := fmt.Sprintf("%04d-%s.log", c.processes.Add(1), args[0])
			text := fmt.Sprintf("%v\n%s", args, p.output)
			_ = os.WriteFile(filepath.Join(*chaosLogs, name), []byte(text), 0o600)
		}
		close(p.ended)
	}()
	c.t.Cleanup(func() {
		_ = p.Process.Kill()
		<-p.ended
	})
	return p
}

// start starts a member, and leads its link to it once it listens. It keeps its address: those that stand by name the
// address of the one that leads.
func (c *chaos) start(m *member) {
	for range 20 {
		m.now = c.run(m.args...)
		select {
		case <-m.now.output.line:
			address := m.now.output.address()
			if at := slices.Index(m.args, "--listen"); at >= 0 {
				m.args[at+1] = address
			}
			m.link.Lead(address)
			return
		case <-m.now.ended: // its port may be taken by a connection for a moment
			time.Sleep(500 * time.Millisecond)
		}
	}
	c.t.Errorf("%s did not start: %s", m.name, m.now.output)
}

func (c *chaos) log(format string, args ...any) {
	c.t.Logf("+%v %s", time.Since(c.began).Round(time.Millisecond), fmt.Sprintf(format, args...))
}

// chaosResult is what a client knows about its job at the end.
type chaosResult struct {
	name   string
	id     string // empty if the submission was not answered
	result *results.Document
	output string
}

const chaosJob = `
name: %s
target: %s
datacenters: [dc-a, dc-b]
deadline: 1m
workflows:
  - {name: steady, rate: 40/s, duration: %ds, http: {url: /%s, timeout: 2s}}
`

// runJob runs a job to its end. Of four jobs, one is cancelled, and one is followed by another client than the one that
// submitted it.
func (c *chaos) runJob(name string, kind int) *chaosResult {
	file := jobFile(c.t, strings.TrimSpace(fmt.Sprintf(chaosJob, name, c.target.URL, 2+kind*2, name)))
	at := []string{"--gate", c.gates}
	submit := c.run(append([]string{"run", file, "--detach"}, at...)...)
	<-submit.ended
	answer := &chaosResult{name: name, output: submit.output.String()}
	if submit.ProcessState.ExitCode() != 0 {
		c.log("%s: not submitted: %s", name, answer.output)
		time.Sleep(time.Second)
		return answer
	}
	if id := jobID.FindStringSubmatch(answer.output); id != nil {
		answer.id = id[1]
	}
	if kind == 3 {
		time.Sleep(2 * time.Second)
		cancelled := c.run(append([]string{"cancel", answer.id}, at...)...)
		<-cancelled.ended
		answer.output += cancelled.output.String()
	}
	for range 20 { // a client may give up while the gate is away; the next one continues
		follow := c.run(append([]string{"follow", answer.id, "--out", "results.json"}, at...)...)
		<-follow.ended
		answer.output += follow.output.String()
		result, err := results.Read(filepath.Join(follow.Dir, "results.json"))
		if err == nil && slices.Contains(terminalStates(), result.State) {
			answer.result = result
			break
		}
		time.Sleep(time.Second)
	}
	return answer
}

var jobID = regexp.MustCompile(`(?m)^(?:job )?(j[0-9a-z]+)(?: |$)`)

func terminalStates() (names []string) {
	for state := range protocol.JobCompleted + 10 {
		if state.Terminal() {
			names = append(names, state.String())
		}
	}
	return names
}
