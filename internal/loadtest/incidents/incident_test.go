package incidents

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/incident"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// large is the result of a job of ten hours on 200 workers. Its incident records what went wrong in the job, from which
// Script derives a small simulated job with the same faults.
const large = `{"job": "j1", "state": "PARTIAL", "elapsed_ms": 36030000, "incident": {
"version": 1, "started_ms": 0, "deadline_ms": 36060000, "lost_workers": "redispatch",
"workflows": [{"duration_ms": 36000000, "arrivals": 1000000000, "cores": 800}],
"datacenters": [{"name": "a"}, {"name": "b"}, {"name": "c"}, {"name": "d", "workers": 200, "cores": 1600}],
"events": [
{"kind": "manager replaced", "from_ms": 7200000, "until_ms": 7206000, "datacenter": "d"},
{"kind": "worker lost", "from_ms": 7206100, "until_ms": 7240000, "datacenter": "d", "shard": 101},
{"kind": "worker lost", "from_ms": 7207000, "until_ms": 7240000, "datacenter": "d", "shard": 105},
{"kind": "successor opened", "from_ms": 7240000, "until_ms": 7240000, "datacenter": "d"},
{"kind": "eclipse", "from_ms": 1, "until_ms": 1}]}}`

func parse(t *testing.T, text string) *Incident {
	in, err := Parse("f", []byte(text))
	require.NoError(t, err)
	return in
}

func TestALargeJobIsScaledDownAndKeepsTheTimesBetweenItsFaults(t *testing.T) {
	const ms = time.Millisecond
	in := parse(t, "\ufeff"+large)
	s := in.Script()
	require.Equal(t, []Fault{
		{Kind: incident.ManagerReplaced, From: 10_000 * ms, Until: 16_000 * ms, Datacenter: 2},
		{Kind: incident.WorkerLost, From: 16_100 * ms, Until: 50_000 * ms, Datacenter: 2, Permanent: true, Shard: 1},
		{Kind: incident.WorkerLost, From: 17_000 * ms, Until: 50_000 * ms, Datacenter: 2, Permanent: true, Shard: 2},
	}, s.Faults)
	require.EqualValues(t, 8, s.Job.Workflows[0].Cores, "the workflow keeps its half of the datacenter's cores")
	for _, note := range []string{
		"3 of 4 datacenters", "4 workers of 4 cores", "70.0 s of load instead of 36000.0 s", `the event "eclipse"`,
	} {
		require.Contains(t, in.Describe(), note)
	}
}

func TestADamagedResultIsRefusedWithItsCause(t *testing.T) {
	for _, c := range []struct{ old, damaged, want string }{
		{`}]}}`, `}`, "the file ends within"},
		{`"version": 1`, `"version": 2`, "this windtunnel reads up to 1"},
		{`"cores": 800`, `"cores": "many"`, "unexpected string in incident.workflows."},
		{`"cores": 800`, `"cores": 0`, "incident.workflows[0].cores is 0, must be 1 to"},
		{`"cores": 800`, `"cores": 1, "after": [0]`, "wait for each other"},
		{`7206000`, `5`, "incident.events[0].until_ms is 5"},
		{`"name": "d"`, `"name": "e"`, `incident.events[0].datacenter is "d"`},
		{`redispatch`, `hope`, "incident.lost_workers"},
		{`PARTIAL`, `FINE`, `state is "FINE"`},
		{`"incident"`, `"other"`, "windtunnel status j1 --incident"},
	} {
		_, err := Parse("f", []byte(strings.Replace(large, c.old, c.damaged, 1)))
		require.ErrorContains(t, err, c.want)
	}
}

func TestResultsOfEarlierReleasesGiveARecordedOrEstimatedIncident(t *testing.T) {
	paths, err := filepath.Glob("../../../testdata/released/*/results*.json")
	require.NoError(t, err)
	require.NotEmpty(t, paths)
	for _, path := range paths {
		data, err := os.ReadFile(path)
		require.NoError(t, err)
		in := parse(t, string(data))
		require.Equal(t, !bytes.Contains(data, []byte(`"incident"`)), strings.Contains(in.Describe(), "estimates"))
		require.Equal(t, bytes.Contains(data, []byte("no heartbeat")), in.Script().Has(incident.WorkerLost), path)
		require.Equal(t, in.Script(), parse(t, string(in.Encode())).Script())
	}
}

func TestASearchSaysIfNoRunHasReproducedTheIncidentsOutcome(t *testing.T) {
	in := parse(t, large)
	s := in.Script()
	same, other := s.Judge(protocol.JobPartial, time.Hour, &in.Record), s.Judge(protocol.JobUnknown, 0, nil)
	require.Contains(t, in.Compare(3, map[string]int{other: 3}), "has not reproduced")
	text := in.Compare(4, map[string]int{other: 1, same: 2, "a successor was opened": 4})
	require.Regexp(t, `2 of 4 runs had the incident's outcome: PARTIAL.*\n  1 had another: unknown.*\n  1 failed`, text)
	require.NotContains(t, text, "has not reproduced")
}

// A simulated run reproduces an incident if its job reaches the same state, has the same events, and has sent a similar
// share of its load.
func TestARunIsJudgedByPhaseEventsAndLoad(t *testing.T) {
	type job struct {
		state   protocol.JobState
		seconds incident.Millis // the duration of its load; in seconds, despite the type
		started incident.Millis // when its load began; 0 if it never did
		percent uint64          // how much of the planned load was sent
		events  []incident.Event
	}
	record := func(j job) incident.Record {
		return incident.Record{
			Version: 1, Revision: 1, Started: j.started, Deadline: 1000*j.seconds + 60_000, LostWorkers: "redispatch",
			Workflows:   []incident.Workflow{{Duration: 1000 * j.seconds, Arrivals: 100, Cores: 2}},
			Datacenters: []incident.Datacenter{{Name: "a", Workers: 2, Cores: 2}},
			Planned:     100, Sent: j.percent, Events: j.events,
		}
	}
	stall := []incident.Event{{Kind: incident.WorkerSilent, From: 2000, Until: 9000, Datacenter: "a"}}
	lost := []incident.Event{{Kind: incident.WorkerLost, From: 2000, Until: 18_000, Datacenter: "a"}}
	replaced := []incident.Event{lost[0], {Kind: incident.SuccessorOpened, From: 18_000, Until: 18_000}}
	later := []incident.Event{{Kind: incident.Queued, From: 1000, Until: 9000}}
	const queued, running, done = protocol.JobQueued, protocol.JobRunning, protocol.JobCompleted
	for name, c := range map[string]struct {
		real, run job    // the job of the incident, and the simulated job
		differs   string // a part of the reported difference; empty if they are alike
	}{
		"phase":          {job{queued, 30, 0, 0, nil}, job{running, 30, 1, 0, nil}, "still RUNNING"},
		"event":          {job{done, 30, 1, 100, stall}, job{done, 30, 1, 100, nil}, `the event "worker silent"`},
		"later workflow": {job{done, 30, 1, 100, later}, job{done, 30, 1, 100, nil}, "a later workflow"},
		"more load":      {job{done, 30, 1, 40, replaced}, job{done, 30, 1, 75, replaced}, "more of the load"},
		"less load":      {job{done, 30, 1, 75, replaced}, job{done, 30, 1, 40, replaced}, "less of the load"},
		"similar load":   {job{done, 30, 1, 75, replaced}, job{done, 30, 1, 70, replaced}, ""},
		// A long job loses a worker. In the last case, the short outage does not explain why half its load is missing.
		"long, brief loss":   {job{done, 800, 1, 99, replaced}, job{done, 38, 1, 79, replaced}, ""},
		"long, no successor": {job{done, 800, 1, 50, lost}, job{done, 38, 1, 53, lost}, ""},
		"long, unexplained":  {job{done, 800, 1, 50, replaced}, job{done, 38, 1, 79, replaced}, "more of the load"},
	} {
		t.Run(name, func(t *testing.T) {
			in := &Incident{State: c.real.state.String(), Elapsed: 1000 * c.real.seconds, Record: record(c.real)}
			run := record(c.run)
			text := in.Compare(1, map[string]int{in.Script().Judge(c.run.state, 30*time.Second, &run): 1})
			require.Equal(t, c.differs == "", strings.HasPrefix(text, "1 of 1"), text)
			require.Contains(t, text, c.differs)
		})
	}
}

func FuzzScriptIsBounded(f *testing.F) {
	need.AddSeeds(f, large, strings.Replace(large, `"eclipse", "from_ms": 1,`, `"queued", "from_ms": 0,`, 1))
	f.Fuzz(func(t *testing.T, text string) {
		if in, err := Parse("f", []byte(text)); err == nil {
			s := in.Script()
			require.Less(t, s.Job.Deadline, time.Hour)
			require.LessOrEqual(t, s.Datacenters*s.Workers, maxDatacenters*maxWorkers)
		}
	})
}
