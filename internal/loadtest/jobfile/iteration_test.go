package jobfile

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/load/rows"
	"github.com/windtunnel/windtunnel/core/load/steps"
)

// iterations is the beginning of a job file, to which tests append the keys of its workflow.
const iterations = `name: shop
target: http://127.0.0.1:8080/
workflows:
  - name: buy
    rate: 10/s
    duration: 1s
`

// parseWithFile parses a job whose first workflow has these lines, next to a data file.
func parseWithFile(t *testing.T, data, lines string) (*Job, error) {
	folder := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(folder, "users.csv"), []byte(data), 0o600))
	lines = "    " + strings.ReplaceAll(strings.TrimSpace(lines), "\n", "\n    ")
	return Parse(filepath.Join(folder, "job.yaml"), []byte(iterations+lines+"\n"))
}

func TestStepsInheritFromTheirWorkflow(t *testing.T) {
	job, err := parseWithFile(t, "name;city;age\nann;Rom;1,5\nbob;Oslo;2\n", `
steps:
  - name: log in
    http: {method: post, url: /login, body: 'user=${NAME}', headers: {x-a: "2"}}
    provide: {token: {cookie: sid}, id: {json: '$..id'}, csrf: {regex: 'c=(\w+)'}}
    pause: 500ms
  - name: home
    http: {url: '/${token}/${log in.id}', timeout: 1s}
data: {file: users.csv, order: RANDOM, repeat: yes}
http: {headers: {X-A: "1", X-B: "1"}, timeout: 3s, insecure: true}`)
	require.NoError(t, err)
	w := job.Spec.Workflows[0]
	require.Equal(t, steps.Name, w.Engine)
	require.Equal(t, 4500*time.Millisecond, w.Target.Timeout, "both steps and the pause")
	require.Equal(t, "http://127.0.0.1:8080/login", w.Target.URL)
	require.Len(t, w.Target.Provide, 3, "later workflows can use them, too")
	all := w.Target.Iteration.Steps
	require.Len(t, all, 2)
	require.Equal(t, "POST", all[0].Target.Method)
	require.Equal(t, []load.Header{{Name: "X-B", Value: "1"}, {Name: "x-a", Value: "2"}}, all[0].Target.Headers)
	require.Equal(t, 3*time.Second, all[0].Target.Timeout)
	require.Equal(t, "GET", all[1].Target.Method)
	require.Empty(t, all[1].Target.Body)
	require.Equal(t, []load.Header{{Name: "X-A", Value: "1"}, {Name: "X-B", Value: "1"}}, all[1].Target.Headers)
	require.Equal(t, time.Second, all[1].Target.Timeout)
	require.True(t, all[1].Target.Insecure)
	table := w.Target.Iteration.Rows
	require.Equal(t, []string{"name"}, table.Columns, "only what is used is sent to the workers")
	require.EqualValues(t, 2, table.Count)
	require.Equal(t, rows.Shuffled, table.Order)
	require.False(t, table.Once)
}

func TestWorkflowWithoutStepsMayUseADataRow(t *testing.T) {
	job, err := parseWithFile(t, "ann\nbob\n", `
data: {file: users.csv, columns: [user name]}
http: {url: '/${user name}'}`)
	require.NoError(t, err)
	w := job.Spec.Workflows[0]
	require.Empty(t, w.Target.Iteration.Steps)
	require.Equal(t, "http://127.0.0.1:8080/${user name}", w.Target.URL)
	opened, err := w.Target.Iteration.Rows.Open()
	require.NoError(t, err)
	value, _ := opened.Value(1, "user name")
	require.Equal(t, "bob", value)
}

func TestMistakesInIterationsAreExplained(t *testing.T) {
	const data = "name,city\nann,Rom\n"
	for _, c := range []struct{ lines, want string }{
		{"data: users.csv", `data: "users.csv": must be keys with values: file, order`},
		{"data: {order: random}", "data.file: missing: write file: users.csv"},
		{"data: {file: none.csv}", "data.file: none.csv: " + syscall.ENOENT.Error()},
		{"data: {file: users.csv, order: shuffle}", `data.order: "shuffle": must be sequential or random`},
		{"data: {file: users.csv}", "data.file: users.csv: no request uses it: write ${name}"},
		{"data: {file: users.csv, separator: ab}", `data.separator: "ab": must be one character`},
		{"data: {file: users.csv, encoding: x}", `data.file: users.csv: encoding "x": must be a name like`},
		{
			"{data: {file: users.csv}, http: {url: '/${nam}'}}",
			`http.url: ${nam}: no column of the data file is called "nam", it has name, city`,
		},
		{
			"{data: {file: users.csv, repeat: false}, http: {url: '/${name}'}}",
			"data.repeat: only 1 of 10 iterations would have a row",
		},
		{"steps: [{http: {url: /}}]", "steps[0].name: missing"},
		{"steps: [{name: a}, {name: a}]", `steps.name: "a": must be another name`},
		{"steps: [{name: a, rate: 1/s}]", "steps[0].rate: unknown key: must be one of pause, once, every, renew_on"},
		{"steps: [{name: a, repeat: {pause: 1s}}]", "steps[0].repeat.tries: must be 1 to 1000"},
		{"steps: [{name: a, renew_on: 401}]", "steps[0].renew_on: no step follows"},
		{"steps: [{name: a, renew_on: 500}, {name: b}]", `steps.renew_on: "500": must be statuses from 300 to 499`},
		{"provide: {a: {header: A, pick: random}}", "must be json or regex, to pick a value from a list"},
		{"provide: {a: {json: /a, pick: last}}", `provide.a.pick: "last": must be first or random`},
		{"checks: {without_body: '${id}'}", "checks.without_body: ${id}: must be ${workflow.value}"},
		{"steps: [{name: a, provide: {b: {regex: '${id}'}}}]", `provide: ${id}: no step before this one provides "id"`},
		{"http: {redirect_hosts: ['${id}']}", "http.redirect_hosts: "},
		{"http: {json: {a: '${env.NONE:-x|number}'}}", "${env.NONE:-x|number}: must be a number"},
		{
			"steps: [{name: a, http: {url: '/${b}'}}]",
			`steps[0].http.url: ${b}: no step before this one provides "b"`,
		},
		{
			"steps: [{name: a, http: {url: '/${b}'}, provide: {b: {header: X}}}]",
			"${b}: the step that provides it comes later, or is this one",
		},
		{"steps: [{name: a, http: {url: 'ftp://x'}}]", `steps[0].http.url: "ftp://x": must be http`},
		{"steps: [{name: a, provide: {b: {regex: '('}}}]", "steps[0].provide.b: "},
		{"steps: [{name: a, provide: {b: {json: '$['}}}]", "a JSONPath, such as"},
		{"steps: [{name: a, provide: {b: {header: X, cookie: y}}}]", "one place"},
		{"steps: [{name: a, pause: 11m}]", "steps.pause: 11m0s: must be 0 to 10m"},
		{
			"steps: [" + strings.Repeat("{name: a},", load.MaxSteps+1) + "{name: b}]",
			"steps: 258 of them: must be at most 256",
		},
	} {
		lines := c.lines
		if strings.HasPrefix(lines, "{") { // several keys
			lines = strings.ReplaceAll(lines[1:len(lines)-1], "}, http:", "}\nhttp:")
			lines = strings.ReplaceAll(lines, "], http:", "]\nhttp:")
		}
		_, err := parseWithFile(t, data, lines)
		require.ErrorContains(t, err, c.want, "%s", lines)
	}
}

func TestEachStepHasItsOwnChecks(t *testing.T) {
	job, err := Parse("job.yaml", []byte("name: j\ntarget: http://h\nworkflows:\n"+
		"  - {name: w, rate: 1/s, duration: 1s, checks: {status: 200, body: x, time: 1s}, steps: [\n"+
		"      {name: a, checks: {headers: {A: a}}}, {name: b, checks: {headers: {B: b}}},\n"+
		"      {name: c, checks: {status: 404}}]}\n"))
	require.NoError(t, err)
	status, body := load.Check{Kind: load.CheckStatus, Want: "200"}, load.Check{Kind: load.CheckBody, Want: "x"}
	time := load.Check{Kind: load.CheckTime, Want: "1s"}
	for i, want := range [][]load.Check{
		{status, body, time, {Kind: load.CheckHeader, Name: "A", Want: "a"}},
		{status, body, time, {Kind: load.CheckHeader, Name: "B", Want: "b"}},
		{body, time, {Kind: load.CheckStatus, Want: "404"}},
	} {
		require.Equal(t, want, job.Spec.Workflows[0].Target.Iteration.Steps[i].Target.Checks)
	}
}
