package jobspec_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/jobspec"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/load/rows"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
)

// chain returns a valid job of n workflows, each of which waits for the previous workflow: wf0, wf1, ...
func chain(n int) protocol.JobSpec {
	spec := protocol.JobSpec{Name: "job", Datacenters: []string{"dc-a", "dc-b"}}
	for i := range n {
		w := protocol.WorkflowSpec{
			Name: fmt.Sprintf("wf%d", i), Engine: "http", Cores: 2,
			Plan: load.Plan{Rate: load.PerSecond(10), Duration: 3 * time.Second},
			Target: load.Target{
				Method: "GET", URL: "http://target/", Timeout: time.Second,
				Provide: []load.Provide{{Name: "token", Header: "X-Token"}},
			},
		}
		if i > 0 {
			w.After = []string{fmt.Sprintf("wf%d", i-1)}
		}
		spec.Workflows = append(spec.Workflows, w)
	}
	return spec
}

func TestJobsWithinTheBoundsAreValid(t *testing.T) {
	long := strings.Repeat("x", jobspec.MaxName)
	for name, change := range map[string]func(*protocol.JobSpec){
		"as it is":      func(*protocol.JobSpec) {},
		"long name":     func(s *protocol.JobSpec) { s.Name = long },
		"no datacenter": func(s *protocol.JobSpec) { s.Datacenters = nil },
		"workflows":     func(s *protocol.JobSpec) { *s = chain(jobspec.MaxWorkflows) },
		"settings": func(s *protocol.JobSpec) {
			s.Priority, s.Extensions, s.LostWorkers = 9, 5, protocol.LostFail
			s.ResultWait, s.Stuck, s.Extension = time.Millisecond, jobspec.MaxDuration, time.Second
			s.Windows = stats.DefaultConfig()
		},
		"deadline just after the load": func(s *protocol.JobSpec) { s.Deadline = 6*time.Second + 1 },
		"deadline that can be extended far enough": func(s *protocol.JobSpec) {
			s.Deadline, s.Extensions, s.Extension = 3*time.Second, 2, 2100*time.Millisecond
		},
		"values of earlier workflows": func(s *protocol.JobSpec) {
			*s = chain(3)
			s.Workflows[2].Target.URL += "${wf0.token}/${wf1.token|raw}?n=${wf0.sent}&text=${!user}"
		},
		"cores": func(s *protocol.JobSpec) { s.Workflows[0].Cores = jobspec.MaxCores },
		// The released version accepted this, so it must stay valid.
		"a workflow named twice in after": func(s *protocol.JobSpec) { s.Workflows[1].After = []string{"wf0", "wf0"} },
	} {
		spec := chain(2)
		change(&spec)
		require.NoError(t, jobspec.Validate(&spec), name)
	}
}

// mistake is a change that makes a valid job invalid, with the beginning of the expected error.
type mistake struct {
	change func(*protocol.JobSpec)
	want   string
}

// jobMistakes are mistakes in the settings of the job as a whole.
var jobMistakes = []mistake{
	{func(s *protocol.JobSpec) { s.Name = "" }, "name: missing: must be 1 to 128 bytes"},
	{func(s *protocol.JobSpec) { s.Name = strings.Repeat("x", 129) }, "name: 129 bytes: must be 1 to 128"},
	{func(s *protocol.JobSpec) { s.Datacenters[1] = "" }, "datacenters[1]: missing: must be 1 to 128 bytes"},
	{func(s *protocol.JobSpec) { s.Datacenters[1] = "dc-a" }, `datacenters[1]: "dc-a": must be named only once`},
	{func(s *protocol.JobSpec) { s.Datacenters = make([]string, 65) }, "datacenters: 65 of them: must be at most 64"},
	{func(s *protocol.JobSpec) { s.Workflows = nil }, "workflows: missing: a job has at least one"},
	{func(s *protocol.JobSpec) { *s = chain(65) }, "workflows: 65 of them: must be at most 64"},
	{func(s *protocol.JobSpec) { s.Deadline = -1 }, "deadline: -1ns: must be 1ms to 744h"},
	{func(s *protocol.JobSpec) { s.Deadline = jobspec.MaxDuration + time.Second },
		"deadline: 744h0m1s: must be 1ms to 744h"},
	{func(s *protocol.JobSpec) { s.ResultWait = -1 }, "result_wait: -1ns: must be 1ms to 744h"},
	{func(s *protocol.JobSpec) { s.Stuck = 1 }, "stuck: 1ns: must be 1ms to 744h"},
	{func(s *protocol.JobSpec) { s.Extension = -1 }, "extension: -1ns: must be 1ms to 744h"},
	{func(s *protocol.JobSpec) { s.Priority = 10 }, "priority: 10: must be 0 to 9"},
	{func(s *protocol.JobSpec) { s.Extensions = 6 }, "extensions: 6: must be 0 to 5"},
	{func(s *protocol.JobSpec) { s.LostWorkers = 3 }, "lost_workers: policy 3: must be 0 to 2"},
	{func(s *protocol.JobSpec) { s.Windows.Size = time.Second }, "windows.live_within: 0s: must be 1ms to 1m0s"},
	{func(s *protocol.JobSpec) { s.Windows = stats.DefaultConfig(); s.Windows.Size = 1 },
		"windows.size: 1ns: must be 50ms to 1m0s"},
}

// workflowMistakes are mistakes within a workflow.
var workflowMistakes = []mistake{
	{second(func(w *protocol.WorkflowSpec) { w.Name = "" }), "workflows[1].name: missing: must be 1 to 128 bytes"},
	{second(func(w *protocol.WorkflowSpec) { w.Name = "wf0" }),
		`workflows[1].name: "wf0": another workflow has that name`},
	{second(func(w *protocol.WorkflowSpec) { w.Engine = "" }), "workflows[1].engine: missing: must be 1 to 128 bytes"},
	{second(func(w *protocol.WorkflowSpec) { w.Cores = 0 }), "workflows[1].cores: 0: must be 1 to 65536"},
	{second(func(w *protocol.WorkflowSpec) { w.Cores = 1<<16 + 1 }), "workflows[1].cores: 65537: must be 1 to 65536"},
	{second(func(w *protocol.WorkflowSpec) { w.Plan.Rate.Count = 0 }), "workflows[1].rate: 0: must be 1 to "},
	{second(func(w *protocol.WorkflowSpec) { w.Plan.Duration = 0 }), "workflows[1].duration: 0s: must be "},
	{second(func(w *protocol.WorkflowSpec) { w.Plan.Shares = make([]load.Share, 9) }),
		"workflows[1].shares: split 9 times: must be at most 8"},
	{second(func(w *protocol.WorkflowSpec) {
		w.Plan = load.WithUsers(load.Stage{From: 2, To: 2, For: time.Second})
		w.Target.Iteration = &load.Iteration{Rows: rows.Table{Columns: []string{"a"}, Count: 9, Once: true}}
	}), "workflows[1].data.repeat: with users, nobody knows how many rows they need"},
	{second(func(w *protocol.WorkflowSpec) { w.Target.URL = "" }), `workflows[1].http.url: "": must be `},
	{second(func(w *protocol.WorkflowSpec) { w.Target.Timeout = -1 }), "workflows[1].http.timeout: -1ns: must be "},
	{second(func(w *protocol.WorkflowSpec) { w.Target.Headers = []load.Header{{Name: "a b"}} }),
		`workflows[1].http.headers.a b: "a b": must be a header name`},
	{second(func(w *protocol.WorkflowSpec) { w.Target.Provide[0].Pointer = "x" }),
		`workflows[1].provide.token: "X-Tokenx": must be one place, of at most 8192 bytes`},
	{second(func(w *protocol.WorkflowSpec) { w.Target.Provide[0].Name = "a b" }),
		`workflows[1].provide: "a b": must be 1 to 64 letters`},
	{second(func(w *protocol.WorkflowSpec) { w.Target.Provide[0].Name = "ok" }),
		"workflows[1].provide.ok: every workflow provides this name, as a number of requests: choose another"},
	{func(s *protocol.JobSpec) {
		for range 3 {
			s.Workflows = append(s.Workflows, s.Workflows[0])
		}
		for i := range s.Workflows {
			s.Workflows[i].Name, s.Workflows[i].Target.Body = fmt.Sprint(i), make([]byte, load.MaxBody)
		}
	}, "workflows: the job is longer than 3145728 bytes: shorten the bodies or data files, or split the job"},
}

// dependencyMistakes are mistakes in how workflows wait for each other, or use each other's values.
var dependencyMistakes = []mistake{
	{second(func(w *protocol.WorkflowSpec) { w.After = []string{"no"} }),
		`workflows[1].after[0]: "no": no workflow has that name`},
	{second(func(w *protocol.WorkflowSpec) { w.After = make([]string, 65) }),
		"workflows[1].after: 65 workflows: must be at most 64"},
	{second(func(w *protocol.WorkflowSpec) { w.After = []string{"wf1"} }),
		`workflows[1].after[0]: "wf1": workflows would wait for each other: wf1 after wf1`},
	{func(s *protocol.JobSpec) { *s = chain(4); s.Workflows[1].After = []string{"wf3"} },
		`workflows[2].after[0]: "wf1": workflows would wait for each other: wf1 after wf3 after wf2 after wf1`},
	{second(func(w *protocol.WorkflowSpec) { w.Target.URL += "${token}" }),
		"workflows[1].http.url: ${token}: must be ${workflow.value}, one of uuid, counter, random.int(1,100), " +
			"random.choice(a,b), random.string(8), now, now.iso, now+1h, or ${env.token} for an environment " +
			"variable; to send this text itself, write ${!token}"},
	{second(func(w *protocol.WorkflowSpec) { w.Target.Body = []byte("${no.token}") }),
		`workflows[1].http.body: ${no.token}: no workflow is called "no"; ` +
			"to send this text itself, write ${!no.token}"},
	{func(s *protocol.JobSpec) {
		s.Workflows[0].Target.Headers = []load.Header{{Name: "A", Value: "${wf1.ok}"}}
	}, `workflows[0].http.headers: ${wf1.ok}: workflow "wf1" does not complete before this one: name it in after`},
	{second(func(w *protocol.WorkflowSpec) { w.Target.URL += "${wf0.id}" }),
		`workflows[1].http.url: ${wf0.id}: workflow "wf0" does not provide "id"`},
	{func(s *protocol.JobSpec) {
		s.Workflows[0].Name, s.Workflows[1].After = "für alle", []string{"für alle"}
		s.Workflows[1].Target.Headers = []load.Header{{Name: "A", Value: "${für alle.token}"}}
	}, "workflows[1].http.headers: ${für alle.…}: values of a workflow can only be used if its name has no other " +
		"characters than letters"},
	{func(s *protocol.JobSpec) {
		*s = chain(2)
		s.Workflows[0].Plan.Duration, s.Workflows[1].Plan.Duration = load.MaxDuration, time.Minute
	}, "workflows: those that wait for each other take 720h1m: must be at most 720h without a deadline"},
	{func(s *protocol.JobSpec) { s.Deadline = 6 * time.Second },
		"deadline: 6s: must be longer than the load, which takes 6s"},
	{func(s *protocol.JobSpec) { s.Deadline, s.Extensions, s.Extension = 3*time.Second, 2, 2*time.Second },
		"deadline: 3s: must be longer than the load, which takes 6s"},
}

// second changes the second of two workflows.
func second(change func(*protocol.WorkflowSpec)) func(*protocol.JobSpec) {
	return func(s *protocol.JobSpec) { change(&s.Workflows[1]) }
}

func TestEveryMistakeNamesItsField(t *testing.T) {
	for _, c := range slices.Concat(jobMistakes, workflowMistakes, dependencyMistakes) {
		spec := chain(2)
		c.change(&spec)
		err := jobspec.Validate(&spec)
		var field *jobspec.Error
		require.ErrorAs(t, err, &field, c.want)
		require.True(t, strings.HasPrefix(err.Error(), c.want), "%v\nwant %s", err, c.want)
	}
}

func TestTheLoadTakesAsLongAsItsLongestChain(t *testing.T) {
	spec := chain(3)
	require.Equal(t, 9*time.Second, jobspec.LoadDuration(spec.Workflows))
	spec.Workflows[2].After = []string{"wf0"}
	spec.Workflows[1].Plan.Duration = 4 * time.Second
	require.Equal(t, 7*time.Second, jobspec.LoadDuration(spec.Workflows))
	slices.Reverse(spec.Workflows)
	require.Equal(t, 7*time.Second, jobspec.LoadDuration(spec.Workflows), "in whichever order they are written")
}

func TestEachExtensionIsHalfAsLongAsTheOneBefore(t *testing.T) {
	require.Equal(t, 30*time.Second, jobspec.Extension(0, 0))
	require.Equal(t, 2*time.Second, jobspec.Extension(4*time.Second, 1))
	require.Equal(t, time.Second, jobspec.Extension(4*time.Second, 4))
}

func TestDurationsAreFormattedWithoutZeroUnits(t *testing.T) {
	for want, d := range map[string]time.Duration{
		"744h": jobspec.MaxDuration, "1m": time.Minute, "1m30s": 90 * time.Second, "1h1m": 61 * time.Minute,
		"250ms": 250 * time.Millisecond, "0s": 0, "20s": 20 * time.Second, "10m": 10 * time.Minute,
		"1h0m1s": time.Hour + time.Second,
	} {
		require.Equal(t, want, jobspec.FormatDuration(d))
	}
}

func TestAJobNeedsTheCoresOfWhatRunsAtTheSameTime(t *testing.T) {
	spec := chain(3) // one after another
	for i := range spec.Workflows {
		spec.Workflows[i].Cores = uint32(i + 1)
	}
	all := func(w *protocol.WorkflowSpec) uint32 { return w.Cores }
	require.EqualValues(t, 3, jobspec.Cores(spec.Workflows, all))
	spec.Workflows[2].After = nil // runs during the first workflow
	require.EqualValues(t, 4, jobspec.Cores(spec.Workflows, all))
	spec.Workflows[2].Plan.Duration *= 2 // and also during the second workflow
	require.EqualValues(t, 5, jobspec.Cores(spec.Workflows, all))
	require.EqualValues(t, 5, jobspec.Cores(spec.Workflows, (*protocol.WorkflowSpec).OwnCores))
	spec.Workflows[1].Cores = 1
	require.EqualValues(t, 3, jobspec.Cores(spec.Workflows, (*protocol.WorkflowSpec).OwnCores))
}
