package deployed

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/e2e/deployed/oracle"
	"github.com/windtunnel/windtunnel/internal/dev/e2e/deployed/plan"
	"github.com/windtunnel/windtunnel/internal/loadtest/audit"
	"github.com/windtunnel/windtunnel/internal/loadtest/results"
)

// A plan describes a load test as data: a cluster, a job, what the target and the user do, and faults. Each file of
// plans has its own test, so that the files run in parallel.

func TestPlansOfProcesses(t *testing.T) { playWritten(t, "processes") }
func TestPlansOfOutages(t *testing.T)   { playWritten(t, "outages") }
func TestPlansOfStops(t *testing.T)     { playWritten(t, "stops") }
func TestPlansOfUsers(t *testing.T)     { playWritten(t, "users") }
func TestPlansOfTargets(t *testing.T)   { playWritten(t, "targets") }
func TestPlansOfRequests(t *testing.T)  { playWritten(t, "requests") }
func TestPlansOfCommands(t *testing.T)  { playWritten(t, "commands") }

// playWritten runs and checks each plan of a file in testdata/plans.
func playWritten(t *testing.T, file string) {
	plans, err := plan.Read("testdata/plans/" + file + ".yaml")
	require.NoError(t, err)
	for _, p := range plans {
		t.Run(p.Name, func(t *testing.T) { judgePlan(t, newFleet(t), p) })
	}
}

// This test runs a random variation of a random plan. In a simulated run, math/rand follows the seed.
func TestAVariedPlan(t *testing.T) {
	f := newFleet(t)
	plans, err := plan.Read("testdata/plans/*.yaml")
	require.NoError(t, err)
	random := rand.New(rand.NewPCG(rand.Uint64(), 0))
	judgePlan(t, f, plans[random.IntN(len(plans))].Vary(random))
}

// judgePlan runs a plan on a cluster. It checks the run against the rules of package oracle, and against the plan's
// expectation.
func judgePlan(t *testing.T, f *fleet, p plan.Plan) {
	e, output := play(f, p)
	for _, name := range p.Nodes()[:len(p.Nodes())-1] { // The last node is the user's.
		t.Logf("%s has printed:\n%s", name, f.nodes[name].Output())
	}
	t.Logf("the command has printed:\n%s", output)
	for _, finding := range oracle.Judge(e) { // The report of a search has only the message of the first failure.
		t.Errorf("broken: %s: %s\nthe plan:\n%v", finding.Rule, finding.Detail, &p)
	}
	if p.Expect != nil {
		require.Equal(t, p.Expect.Code, e.Code, "the exit code")
	}
	if e.Result == nil {
		return
	}
	rules, err := schema()
	require.NoError(t, err)
	r, err := rules.Parse(e.Result)
	require.NoError(t, err)
	if isTerminal(r.State) && r.Iterations == nil {
		require.NoError(t, audit.AddsUp(r))
	}
	if p.Expect != nil {
		checkExpectation(t, *p.Expect, r, uint64(len(e.Log)), output)
	}
}

func checkExpectation(t *testing.T, want plan.Expectation, r *results.Document, received uint64, output string) {
	for _, text := range want.Prints {
		assert.Contains(t, output, text)
	}
	if want.State == "" {
		return
	}
	assert.Equal(t, want.State, r.State)
	assert.NoError(t, audit.CheckReceived(r, received))
	assert.ElementsMatch(t, want.Lost, lostWorkers(r))
	for _, l := range r.Lost {
		assert.NotEmpty(t, l.Next, "no successor has run the rest of the lost load: %+v", l)
	}
	if want.Code == exitComplete && len(want.Lost) == 0 {
		handovers := float64(len(r.Lost)) // Each handover takes milliseconds, in which a request may be due.
		assert.InDelta(t, r.Planned, r.Requests, handovers)
		assert.Equal(t, received, r.Requests)
	}
}

// lostWorkers returns the lost workers of a result, except for workers that have handed over their load.
func lostWorkers(r *results.Document) (workers []string) {
	for _, l := range r.Lost {
		if !strings.Contains(l.Why, "it was asked to stop") {
			workers = append(workers, l.Worker)
		}
	}
	return workers
}
