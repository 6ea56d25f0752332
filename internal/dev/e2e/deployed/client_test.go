package deployed

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/internal/loadtest/audit"
	"github.com/windtunnel/windtunnel/internal/loadtest/results"
	"github.com/windtunnel/windtunnel/sim/cluster"
)

// client is a windtunnel command that ends by itself, such as run or follow. It has a simulated machine that no other
// command uses meanwhile.
type client struct {
	*cluster.Node
	f       *fleet // the simulated deployment of gates, managers and workers
	out     string // the name of its results.json
	ended   sync.Once
	output  string
	code    int
	written []byte // the content of the file out, after the command has ended
}

// machines guards two fields of every fleet: clients, the number of commands started, and idle, the machines whose
// commands have ended.
var machines sync.Mutex

// launchAt starts a command that talks with the gates of a comma-separated list. job is the content of /job.yaml, if it
// is not empty. The commands that have a result write it to the file client.out.
func (f *fleet) launchAt(gates, job string, args ...string) *client {
	f.t.Helper()
	machines.Lock()
	f.clients++
	c := &client{f: f, out: fmt.Sprintf("/results-%d.json", f.clients)}
	if last := len(f.idle) - 1; last >= 0 {
		c.Node, f.idle = f.idle[last], f.idle[:last]
	} else {
		c.Node = f.Add(fmt.Sprintf("client-%d", f.clients))
	}
	machines.Unlock()
	if job != "" {
		c.Disk().WriteFile("/job.yaml", []byte(job))
	}
	if args[0] == "follow" || args[0] == "run" && !slices.Contains(args, "--detach") {
		args = append(args, "--out", c.out)
	}
	c.Launch(f.program(args[0]), append(args, "--gate", gates)...)
	return c
}

// launch starts a command that talks with all gates.
func (f *fleet) launch(args ...string) *client {
	f.t.Helper()
	return f.launchAt(strings.Join(f.gates, ","), "", args...)
}

// run starts `windtunnel run` with a job file of this content.
func (f *fleet) run(job string, more ...string) *client {
	f.t.Helper()
	return f.launchAt(strings.Join(f.gates, ","), job, append([]string{"run", "/job.yaml"}, more...)...)
}

// submit submits a job without following it, and returns its id.
func (f *fleet) submit(job string, more ...string) string {
	f.t.Helper()
	id, _, _ := strings.Cut(f.run(job, append(more, "--detach")...).requireExit(0), "\n")
	require.Regexp(f.t, `^j\w+$`, id, "a script can use the first line as it is")
	return id
}

// awaitExit waits for the end of the command, and returns its output and its exit code.
func (c *client) awaitExit() (output string, code int) {
	c.ended.Do(func() {
		c.code = c.Wait()
		c.output = c.Output()
		c.written, _ = c.Disk().ReadFile(c.out)
		machines.Lock()
		defer machines.Unlock()
		c.f.idle = append(c.f.idle, c.Node)
	})
	return c.output, c.code
}

// requireExit requires that the command ends with an exit code, and has printed some texts. It returns the output.
func (c *client) requireExit(code int, texts ...string) string {
	c.f.t.Helper()
	output, got := c.awaitExit()
	require.Equal(c.f.t, code, got, output)
	for _, text := range texts {
		require.Contains(c.f.t, output, text)
	}
	return output
}

// interrupt does what Ctrl-C does.
func (c *client) interrupt() *client {
	c.Signal(syscall.SIGINT)
	return c
}

var schema = sync.OnceValues(func() (audit.Schema, error) {
	return audit.ReadSchema("../../../../docs/results.schema.json")
})

// result requires that the command ends with the given exit code, and that its result has the given state and numbers
// that add up. It returns the result.
func (c *client) result(code int, state string) *results.Document {
	t := c.f.t
	t.Helper()
	output := c.requireExit(code)
	rules, err := schema()
	require.NoError(t, err)
	r, err := rules.Parse(c.written)
	require.NoError(t, err, output)
	require.Equal(t, state, r.State, output)
	require.Equal(t, code, r.ExitCode)
	// Skip the check in three cases. While a job runs, its totals are newer than its windows. A client of the last
	// release lacks some of the numbers. With steps, the reconciliation counts iterations, not requests.
	if isTerminal(state) && c.f.programs["run"] == "" && r.Iterations == nil {
		require.NoError(t, audit.AddsUp(r), output)
	}
	return r
}

// patience is how long a test waits for output.
const patience = 2 * time.Minute

// await waits until a node has printed something, and returns the groups of the expression.
func (f *fleet) await(n *cluster.Node, expression string) []string {
	f.t.Helper()
	wanted := regexp.MustCompile(expression)
	for began := time.Now(); ; time.Sleep(250 * time.Millisecond) {
		output := n.Output()
		if found := wanted.FindStringSubmatch(output); found != nil {
			return found
		}
		require.Less(f.t, time.Since(began), patience, "%s does not print %q:\n%s", n.Name(), expression, output)
	}
}

const jobID = `(?m)^(?:job )?(j[0-9a-z]+)(?: |$)`

// awaitJobID waits until the command has printed the id of its job, and returns it.
func (c *client) awaitJobID() string {
	c.f.t.Helper()
	return c.f.await(c.Node, jobID)[1]
}

// awaitLoad waits until the command shows that requests were sent.
func (c *client) awaitLoad() *client {
	c.f.t.Helper()
	c.f.await(c.Node, `(?m)^ *[0-9.]+s +[1-9]\d* of (up to )?\d+`)
	return c
}

// maxTries is how often a command is started: it may give up while the gates are unreachable.
const maxTries = 20

// awaitResult returns the result of a job when it has ended, and nil if no command gets one.
func (f *fleet) awaitResult(id string, more ...string) (r *results.Document, output string) {
	for range maxTries {
		c := f.launch(append([]string{"follow", id}, more...)...)
		printed, _ := c.awaitExit()
		output += printed
		if r, err := results.Parse(c.out, c.written); err == nil && isTerminal(r.State) {
			return r, output
		}
		time.Sleep(time.Second)
	}
	return nil, output
}

func isTerminal(name string) bool {
	for state := range protocol.JobCompleted + 10 {
		if state.String() == name {
			return state.Terminal()
		}
	}
	return false
}
