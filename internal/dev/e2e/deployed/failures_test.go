package deployed

import (
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/loadtest/audit"
	"github.com/windtunnel/windtunnel/internal/loadtest/results"
	"github.com/windtunnel/windtunnel/sim/cluster"
)

// failure is what happens to processes during a job, and what the user of the command must see afterwards.
type failure struct {
	name   string
	happen event
	state  string // of the job in results.json
	code   int
	lost   []string // the workers that the result names as lost
}

// event happens to some machines.
type event func(nodes ...*cluster.Node)

// After a short pause the others continue with a process. After a long one, they have given it up.
const (
	shortPause = 2 * time.Second
	longPause  = 20 * time.Second
	forGood    = time.Duration(0)
)

func each(do func(*cluster.Node)) event {
	return func(nodes ...*cluster.Node) {
		for _, n := range nodes {
			do(n)
		}
	}
}

var (
	kill      = each((*cluster.Node).Kill)
	powerOff  = each((*cluster.Node).PowerOff)
	terminate = each(func(n *cluster.Node) { n.Signal(syscall.SIGTERM) })
)

func pause(lasts time.Duration) event {
	return func(nodes ...*cluster.Node) {
		each((*cluster.Node).Pause)(nodes...)
		if lasts != forGood {
			time.Sleep(lasts)
			each((*cluster.Node).Resume)(nodes...)
		}
	}
}

func restarted(end event) event {
	return func(nodes ...*cluster.Node) {
		end(nodes...)
		each(func(n *cluster.Node) { n.Wait(); n.Restart() })(nodes...)
	}
}

const (
	whole = exitcode.OK
	lacks = exitcode.Incomplete
)

func TestAWorkerFails(t *testing.T) {
	worker := []string{"dc-a-w1"}
	play(t, worker, []failure{
		{"killed", kill, "COMPLETED", lacks, worker},
		{"killed, restarted", restarted(kill), "COMPLETED", lacks, worker},
		{"without power", powerOff, "COMPLETED", lacks, worker},
		{"paused briefly", pause(shortPause), "COMPLETED", whole, nil},
		{"paused for long", pause(longPause), "COMPLETED", lacks, worker},
		{"paused for good", pause(forGood), "COMPLETED", lacks, worker},
		{"terminated", terminate, "COMPLETED", whole, nil},
		{"terminated, restarted", restarted(terminate), "COMPLETED", whole, nil},
	})
}

func TestAManagerFails(t *testing.T) {
	play(t, []string{"dc-a"}, []failure{
		{"killed", kill, "PARTIAL", lacks, nil},
		{"killed, restarted", restarted(kill), "COMPLETED", whole, nil},
		{"without power, restarted", restarted(powerOff), "COMPLETED", whole, nil},
		{"paused briefly", pause(shortPause), "COMPLETED", whole, nil},
		{"paused for long", pause(longPause), "COMPLETED", lacks, []string{"dc-a-w1", "dc-a-w2"}},
		{"paused for good", pause(forGood), "PARTIAL", lacks, nil},
		{"terminated", terminate, "PARTIAL", lacks, nil},
		{"terminated, restarted", restarted(terminate), "COMPLETED", whole, nil},
	})
}

func TestADatacenterFails(t *testing.T) {
	play(t, []string{"dc-a", "dc-a-w1", "dc-a-w2"}, []failure{
		{"paused for long", pause(longPause), "COMPLETED", lacks, []string{"dc-a-w1", "dc-a-w2"}},
	})
}

// The gate has no ledger here.
func TestAGateFails(t *testing.T) {
	play(t, []string{"gate"}, []failure{
		{"killed", kill, "RUNNING", lacks, nil},
		{"killed, restarted", restarted(kill), "RUNNING", lacks, nil},
		{"paused briefly", pause(shortPause), "COMPLETED", whole, nil},
		{"paused for long", pause(longPause), "COMPLETED", whole, nil},
		{"paused for good", pause(forGood), "RUNNING", lacks, nil},
		{"terminated, the job has time to end", terminate, "COMPLETED", whole, nil},
	})
}

func TestAClientFails(t *testing.T) {
	play(t, []string{"client"}, []failure{
		{"paused for long", pause(longPause), "COMPLETED", whole, nil},
		{"terminated", terminate, "CANCELLED", exitcode.Cancelled, nil},
	})
}

// play lets each failure happen to some nodes. The client must end by itself, its exit code must show whether the
// result is complete, the target must have received what the result reports, and all that is left must shut down.
func play(t *testing.T, victims []string, failures []failure) {
	for _, c := range failures {
		t.Run(c.name, func(t *testing.T) {
			f := newFleet(t)
			f.startGate("gate", "--stop-within", "90s")
			f.startDatacenters("dc-a", "dc-b")
			job := f.run(steady(40*time.Second, "dc-a", "dc-b") + lenient).loaded()
			f.nodes["client"] = job.Node
			var nodes []*cluster.Node
			for _, name := range victims {
				nodes = append(nodes, f.nodes[name])
			}
			c.happen(nodes...)
			r := job.result(c.code, c.state)
			f.shutDownAll()
			require.NoError(t, audit.Explains(r, f.target.total()))
			if c.code == whole {
				handOvers := float64(len(r.Lost)) // each takes milliseconds, in which a request may be due
				require.InDelta(t, 1600, r.Requests, handOvers, job.output)
				require.Equal(t, r.Requests, f.target.total())
			}
			require.ElementsMatch(t, c.lost, lostWorkers(r), job.output)
			for _, l := range r.Lost {
				require.NotEmpty(t, l.Next, "nobody ran the remainder: %+v", l)
			}
		})
	}
}

// lenient lets the exit code depend on what was lost only: a paused process sends and reports late.
const lenient = "thresholds: {send_lag_p99: 1m, not_started: 100%, unwindowed: 100%}\n"

// lostWorkers leaves out those that have handed over their load.
func lostWorkers(r *results.Document) (workers []string) {
	for _, l := range r.Lost {
		if !strings.Contains(l.Why, "it was asked to stop") {
			workers = append(workers, l.Worker)
		}
	}
	return workers
}

// shutDownAll requests all nodes that are left to stop, and waits until they have.
func (f *fleet) shutDownAll() {
	names := []string{"gate", "dc-a", "dc-a-w1", "dc-a-w2", "dc-b", "dc-b-w1", "dc-b-w2"}
	for _, name := range names {
		f.nodes[name].Resume()
		f.nodes[name].Signal(syscall.SIGTERM)
	}
	began := time.Now()
	for _, name := range names {
		f.nodes[name].Wait()
	}
	require.Less(f.t, time.Since(began), 90*time.Second, "--stop-within")
}

// What the target has received beyond the total is at most what the lost worker can have sent since its last entry.
func TestAKilledWorkerIsNamedAndBounded(t *testing.T) {
	for accept, code := range []int{lacks, whole} {
		t.Run(fmt.Sprint("accept_lost ", accept == 1), func(t *testing.T) {
			f := newFleet(t)
			f.startGate("gate")
			f.startDatacenters("dc-a")
			job := f.run(steady(30*time.Second, "dc-a") + fmt.Sprintln("accept_lost:", accept == 1)).loaded()
			f.nodes["dc-a-w1"].Kill()
			r := job.result(code, "COMPLETED")
			require.False(t, r.Complete)
			require.Equal(t, []string{"dc-a-w1"}, lostWorkers(r))
			lost := r.Lost[0]
			require.Positive(t, lost.LastApplied)
			require.Positive(t, audit.Sum(r).UnknownAtMost)
			require.GreaterOrEqual(t, lost.AtMost, audit.Sum(r).UnknownAtMost, "the plan bounds it, too")
			require.NoError(t, audit.Explains(r, f.target.total()))
			job.ends(code, "with an incomplete result", "worker dc-a-w1 in dc-a was lost",
				fmt.Sprintf("up to %d more requests", lost.AtMost))
		})
	}
}
