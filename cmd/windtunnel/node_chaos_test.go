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
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/certificates"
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
// slowed, while the clients of several teams run one job after another. With several gates, this includes the members
// of their etcd. All nodes and clients have certificates.
type chaos struct {
	t     *testing.T
	began time.Time
	end   time.Time            // of the faults; jobs that wait are cancelled then
	data  string               // directory, or address in etcd
	etcd  *etcdcluster.Cluster // nil with one gate
	// etcdBusy is held while members of etcd are disturbed.
	etcdBusy sync.Mutex
	target   *httptest.Server
	members  []*member // the gates are the first ones
	gates    string    // their addresses
	// authority is the directory that all gates use.
	authority string
	teams     []*team

	processes atomic.Uint64  // that have ended
	strangers sync.WaitGroup // clients that try to see a job of another team
	attempts  atomic.Uint64  // of those

	mu     sync.Mutex
	jobs   map[string]*chaosJob // by name, which is the path of its requests
	hidden map[string]int       // how often a gate has hidden a job from another team, by command
}

// member is one node of the cluster. It is reached through its link only.
type member struct {
	name string
	args []string
	link *link.Link
	busy sync.Mutex // held while it is disturbed
	now  *process
}

// TestChaos compares at the end, for every job, what its client was told, what the ledger says and what the target
// counted. No team may have seen a job of another one, and all must have had the same share of the cluster.
func TestChaos(t *testing.T) {
	if *chaosTime == 0 {
		t.Skip("takes as long as -chaos says; make chaos plays it")
	}
	c := startChaos(t)
	t.Logf("seed %d, began at %s", *chaosSeed, c.began.Format(time.DateTime))
	random := rand.New(rand.NewPCG(*chaosSeed, 0))
	var clients sync.WaitGroup
	for _, team := range c.teams {
		for i := range team.clients {
			clients.Go(func() { c.runJobs(team, i) })
		}
	}
	var faults sync.WaitGroup
	for time.Now().Before(c.end) {
		time.Sleep(time.Duration(500+random.IntN(4000)) * time.Millisecond)
		disturb := c.drawFault(random)
		faults.Go(disturb)
	}
	faults.Wait()
	clients.Wait()
	c.strangers.Wait()
	c.judgePrivacy()
	c.judgeShares()
	c.judgeCounts()
}

func startChaos(t *testing.T) *chaos {
	c := &chaos{
		t: t, data: t.TempDir(), authority: filepath.Join(t.TempDir(), "authority"),
		jobs: map[string]*chaosJob{}, hidden: map[string]int{},
	}
	c.target = httptest.NewServer(http.HandlerFunc(c.receive))
	t.Cleanup(c.target.Close)
	authority, err := certificates.CreateAuthority(c.authority, time.Now)
	require.NoError(t, err)
	token := func(role, name string) string {
		text, err := authority.NewToken(role, name, *chaosTime+time.Hour)
		require.NoError(t, err)
		return text
	}
	c.teams = newTeams(func(name string) string { return token("client", name) })
	c.startGates()
	for _, dc := range []string{"dc-a", "dc-b"} {
		var managers []string
		for n := range 2 {
			name := fmt.Sprintf("%s-m%d", dc, n+1)
			m := c.add(name, silences("manager", "--name", name, "--datacenter", dc, "--listen", "127.0.0.1:0",
				"--gate", c.gates, "--join", token("manager", ""))...)
			managers = append(managers, m.link.Address())
		}
		for n := range 4 {
			name := fmt.Sprintf("%s-w%d", dc, n+1)
			c.add(name, silences("worker", "--name", name, "--manager", strings.Join(managers, ","),
				"--join", token("worker", ""))...)
		}
	}
	c.began = time.Now()
	c.end = c.began.Add(*chaosTime)
	return c
}

func (c *chaos) startGates() {
	keep := []string{"--data", c.data}
	if *chaosGates > 1 {
		c.etcd = startEtcd(c.t, 3)
		c.data = "etcd://" + strings.Join(c.etcd.Endpoints(), ",") + "/chaos"
		keep = []string{"--ledger", c.data, "--lease", "3s"}
	}
	policy := filepath.Join(c.t.TempDir(), "policy.yaml")
	require.NoError(c.t, os.WriteFile(policy, []byte(policyOf(c.teams)), 0o600))
	var gates []string
	for n := range *chaosGates {
		name := fmt.Sprintf("gate-%d", n+1)
		m := c.add(name, append([]string{"gate", "--name", name, "--listen", "127.0.0.1:0",
			"--authority", c.authority, "--policy", policy, "--results", c.t.TempDir(),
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
