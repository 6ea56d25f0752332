package jobfile

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/internal/loadtest/threshold"
)

const good = `name: quickstart
target: builtin
datacenters: [dc-a, dc-b]
deadline: 1m
windows: {size: 500ms}
thresholds:
  unwindowed: 2%
workflows:
  - name: steady
    rate: 400/s
    duration: 10s
    cores: 2
    http:
      url: /x
      headers: {B: text/plain, A: "5"}
`

func TestAGoodFileIsReadWithItsDefaults(t *testing.T) {
	job, err := Parse("job.yaml", []byte(good))
	require.NoError(t, err)
	require.True(t, job.Builtin)
	require.Equal(t, threshold.Set{
		Unwindowed: 0.02, WorkerLost: 0.01, NoResources: 0.01, NotStarted: 0.01, Failed: 1,
		SendLagP99: 100 * time.Millisecond, Stated: map[string]bool{"unwindowed": true},
	}, job.Thresholds)
	windows := stats.DefaultConfig()
	windows.Size = 500 * time.Millisecond
	require.Equal(t, protocol.JobSpec{
		Name: "quickstart", Datacenters: []string{"dc-a", "dc-b"}, Deadline: time.Minute, Windows: windows,
		Workflows: []protocol.WorkflowSpec{{
			Name: "steady", Engine: "http", Cores: 2,
			Plan: load.Plan{Rate: load.PerSecond(400), Duration: 10 * time.Second},
			Target: load.Target{
				Method: "GET", URL: "http://127.0.0.1:80/x", Timeout: 10 * time.Second,
				Headers: []load.Header{{Name: "B", Value: "text/plain"}, {Name: "A", Value: "5"}},
			},
		}},
	}, job.WithTarget("127.0.0.1:80"))
	require.Equal(t, "/x", job.Spec.Workflows[0].Target.URL, "WithTarget does not change the job")

	job, err = Parse("job.yaml", []byte(strings.Replace(good, "windows: {size: 500ms}\n", "windows:\n", 1)))
	require.NoError(t, err)
	require.Zero(t, job.Spec.Windows, "an empty key leaves the windows to the gate's defaults")
}

const dependent = `name: dependent
target: http://host:1/
priority: 7
lost_workers: degrade
share_target: true
extensions: 2
extension: 10s
stuck: 3m
workflows:
  - name: checkout
    after: [browse]
    rate: 1/s
    duration: 1s
    http:
      url: /checkout?session=${log.in.session}&n=${browse.sent}
      headers: {Authorization: "Bearer ${log.in.token}"}
      body: '{"token": "${log.in.token}"}'
  - {name: browse, after: [log.in], rate: 1/s, duration: 1s}
  - name: log.in
    rate: 1/s
    duration: 1s
    provide: {token: {json: /user/token}, session: {header: X-Session}}
`

func TestWorkflowsWaitForOthersAndUseWhatThoseProvide(t *testing.T) {
	job, err := Parse("job.yaml", []byte(dependent))
	require.NoError(t, err)
	spec := job.Spec
	require.Equal(t, uint32(7), spec.Priority)
	require.Equal(t, protocol.LostDegrade, spec.LostWorkers)
	require.True(t, spec.ShareTarget)
	require.Equal(t, uint32(2), spec.Extensions)
	require.Equal(t, 10*time.Second, spec.Extension)
	require.Equal(t, 3*time.Minute, spec.Stuck)
	require.Equal(t, []string{"browse"}, spec.Workflows[0].After)
	require.Equal(t, "http://host:1/checkout?session=${log.in.session}&n=${browse.sent}",
		spec.Workflows[0].Target.URL)
	require.Equal(t, []load.Provide{
		{Name: "session", Header: "X-Session"}, {Name: "token", Pointer: "/user/token"},
	}, spec.Workflows[2].Target.Provide)
}

func TestTheExampleJobFilesAreValid(t *testing.T) {
	files, err := filepath.Glob("../../../testdata/jobs/*.yaml")
	require.NoError(t, err)
	require.NotEmpty(t, files)
	for _, file := range files {
		_, err := Read(file)
		require.NoError(t, err)
	}
}

func TestAFileThatIsNotThereSaysSo(t *testing.T) {
	_, err := Read(filepath.Join(t.TempDir(), "none.yaml"))
	require.ErrorIs(t, err, os.ErrNotExist)
}

// Text that YAML would read as a number, a date or null is kept as typed. Only a body can be null.
func TestTextNeedsNoQuotes(t *testing.T) {
	for _, text := range []string{
		"0123456", "12.50", "1_000", "yes", "null", "2026-01-02", "0x1F", "12345678901234567890123", ".inf",
	} {
		job, err := Parse("f", []byte("name: "+text+"\ndatacenters: ["+text+"]\nworkflows:\n  - name: "+text+
			"\n    rate: 1/s\n    duration: 1s\n    http: {url: http://h, body: "+text+", headers: {X: "+text+"}}\n"))
		require.NoError(t, err, text)
		w := job.Spec.Workflows[0]
		if text == "null" {
			require.Empty(t, w.Target.Body)
			w.Target.Body = []byte(text)
		}
		require.Equal(t, []string{text, text, text, text, text},
			[]string{job.Spec.Name, job.Spec.Datacenters[0], w.Name, string(w.Target.Body), w.Target.Headers[0].Value})
	}
}

func TestAJobInJSONIsReadLikeOneInYAML(t *testing.T) {
	job, err := Parse("f", []byte(`{"name": "a", "deadline": null, "workflows": [{"name": "b", "rate": "1/s",
		"duration": "1s", "cores": 2, "http": {"url": "http:\/\/h", "body": null}}]}`))
	require.NoError(t, err)
	require.Empty(t, job.Spec.Workflows[0].Target.Body)
	require.Equal(t, "http://h", job.Spec.Workflows[0].Target.URL)
}

func TestWorkflowsMayShareWhatTheySend(t *testing.T) {
	job, err := Parse("f", []byte(`
x-common: &common
  rate: 10/s
  duration: 1s
  http: &request {url: http://h/a, headers: &headers {X-Team: shop, Accept: [a, b]}}
name: shared
workflows:
  - {<<: *common, name: a}
  - <<: *common
    name: b
    rate: 20/s
    http: {<<: *request, url: http://h/b}
`))
	require.NoError(t, err)
	a, b := job.Spec.Workflows[0], job.Spec.Workflows[1]
	require.Equal(t, load.PerSecond(10), a.Plan.Rate)
	require.Equal(t, load.PerSecond(20), b.Plan.Rate)
	require.Equal(t, "http://h/b", b.Target.URL)
	require.Equal(t, []load.Header{
		{Name: "X-Team", Value: "shop"}, {Name: "Accept", Value: "a"}, {Name: "Accept", Value: "b"},
	}, b.Target.Headers)
	require.Equal(t, a.Target.Headers, b.Target.Headers)
}

// second returns the job file in the constant good with a second workflow, which begins on line 16.
func second(lines string) string { return good + "  - " + lines + "\n" }

// whole has the required keys of a workflow named b. A test case appends one more key, which is on line 19.
const whole = "name: b\n    rate: 1/s\n    duration: 1s\n    "

// mistake is an invalid file with the expected error.
type mistake struct{ file, want string }

// Parts of the list of keys under http, as error messages print it.
const (
	bodyKeys     = "body, json, form, multipart, body_file, basic, bearer, compressed, "
	redirectKeys = "redirects, redirect_hosts, retries, resolve, proxy, ca, insecure, "
	laterKeys    = "certificate, key, version, keep_alive, connections, max_answer"
)

// syntaxMistakes have invalid YAML, or unknown or duplicate keys.
var syntaxMistakes = []mistake{
	{"", "f: empty: `windtunnel init` prints a job file to start from"},
	{"name: [", "f:2:1: a value is missing here, or a [ or { before it is not closed"},
	{"name: a\nname: b\n", `f:2:1: name: duplicate key, first in line 1`},
	{good + "---\nname: b\n", "f:17:1: a second document: a file has one"},
	{"[]", "f:1:1: must be keys with values: name, target, datacenters, deadline, queue_wait, extensions, extension, " +
		"result_wait, stuck, lost_workers, accept_lost, priority, share_target, seed, " +
		"windows, warm_up, thresholds, rate, duration, stages, users, pause, iterations, arrivals, workflows"},
	{"nema: x\n", "f:1:1: nema: unknown key: must be one of name, target, datacenters, deadline, queue_wait, " +
		"extensions, extension, result_wait, stuck, lost_workers, accept_lost, priority, share_target, seed, " +
		"windows, warm_up, thresholds, rate, duration, stages, users, pause, iterations, arrivals, workflows"},
	{good + "result-wait: 1s\n", "f:16:1: result-wait: unknown key: write result_wait"},
	{good + "size: 1s\n", "f:16:1: size: unknown key: write it under windows"},
	{strings.Replace(good, "size", "sise", 1),
		"f:5:11: windows.sise: unknown key: must be one of size, drift_tolerance, maximum_age"},
	{second("rat: 1/s"), "f:16:5: workflows[1].rat: unknown key: must be one of name, rate, duration, " +
		"stages, users, pause, iterations, arrivals, weight, after, tags, " +
		"cores, http, checks, data, steps, function, values, provide"},
	{second("url: /"), "f:16:5: workflows[1].url: unknown key: write it under http"},
	{second(whole + "http: {verb: GET}"),
		"f:19:12: workflows[1].http.verb: unknown key: must be one of method, url, headers, " +
			bodyKeys + "timeout, " +
			redirectKeys + laterKeys},
	{second(whole + "http: {url: /, url: /}"), "f:19:20: workflows[1].http.url: duplicate key, first in line 19"},
	{second(whole + "http: {headers: {a: b, a: b}}"),
		"f:19:28: workflows[1].http.headers.a: duplicate key, first in line 19"},
}

var missingKeys = []mistake{
	{"target: builtin\n", "f:1:1: name: missing: write name: checkout"},
	{"name:\ntarget: builtin\n", "f:1:1: name: missing: write name: checkout"},
	{"name: a\n", "f:1:1: workflows: missing: a job has at least one"},
	{"name: a\nworkflows: []\n", "f:2:12: workflows: missing: a job has at least one"},
	{second("rate: 1/s"), "f:16:5: workflows[1].name: missing: write name: browse"},
	{second("name: b"), "f:16:5: workflows[1].rate: missing: write rate: 100/s"},
	{second("name: b\n    rate: 1/s"), "f:16:5: workflows[1].duration: missing: write duration: 30s"},
}

var typeMistakes = []mistake{
	{"name: {a: b}\n", "f:1:7: name: must be one value"},
	{"name: a\nworkflows: 7\n", `f:2:12: workflows: "7": must be a list, like [7]`},
	{"name: a\nworkflows: [x]\n", `f:2:13: workflows[0]: "x": must be keys with values: name, rate, duration, ` +
		"stages, users, pause, iterations, arrivals, weight, after, tags, cores, http, checks, data, steps, " +
		"function, values, provide"},
	{"name: a\ndatacenters: x\n", `f:2:14: datacenters: "x": must be a list, like [x]`},
	{"name: a\naccept_lost: maybe\n", `f:2:14: accept_lost: "maybe": must be true or false`},
	{second("cores: -1"), `f:16:12: workflows[1].cores: "-1": must be a whole number, like 2`},
	{second("http: {headers: [a]}"),
		"f:16:21: workflows[1].http.headers: must be names with a text each, like {Accept: text/plain}"},
	{second("http: {headers: {a: {b: c}}}"),
		"f:16:25: workflows[1].http.headers.a: must be a text, or a list of texts"},
	{second(whole + "http: {url:\u00a0/}"), "f:19:12: workflows[1].http.url:\u00a0/: unknown key: must be one of " +
		"method, url, headers, " + bodyKeys + "timeout, " + redirectKeys + laterKeys + "; " +
		"line 19 has a no-break space (U+00A0), which may be meant as a space"},
}

var valueMistakes = []mistake{
	{strings.Replace(good, "1m", "60", 1), `f:4:11: deadline: "60": has no unit: write 60s, 60m or 60ms`},
	{strings.Replace(good, "1m", "1x", 1),
		`f:4:11: deadline: "1x": must be a time with its unit, like 250ms, 10s or 1m30s`},
	{strings.Replace(good, "1m", "800h", 1), "f:4:11: deadline: 800h: must be 1ms to 744h"},
	{strings.Replace(good, "500ms", "1ms", 1), "f:5:17: windows.size: 1ms: must be 50ms to 1m0s"},
	{strings.Replace(good, "2%", "2", 1), `f:7:15: thresholds.unwindowed: "2": has no percent sign: write 2%`},
	{strings.Replace(good, "2%", "0.5", 1),
		`f:7:15: thresholds.unwindowed: "0.5": has no percent sign: write 0.5% or 50%`},
	{strings.Replace(good, "2%", "-2%", 1), `f:7:15: thresholds.unwindowed: "-2%": must be 0% to 100%`},
	{strings.Replace(good, "2%", "NaN%", 1), `f:7:15: thresholds.unwindowed: "NaN%": must be 0% to 100%`},
	{strings.Replace(good, "400/s", "-400/s", 1), `f:10:11: workflows[0].rate: "-400/s": must be a number of ` +
		`requests in a time, like 400/s, 5/m or 1/250ms`},
	{strings.Replace(good, "400/s", "400", 1), `f:10:11: workflows[0].rate: "400": has no time: write 400/s`},
	{strings.Replace(good, "400/s", "20000000/s", 1),
		"f:10:11: workflows[0].rate: 20000000: must be 1 to 10000000 in 1s (10000000/s)"},
	{strings.Replace(good, "duration: 10s", "duration: 0s", 1),
		"f:11:15: workflows[0].duration: 0s: must be over 0, at most 720h"},
	{strings.Replace(good, "cores: 2", "cores: 70000", 1), "f:12:12: workflows[0].cores: 70000: must be 1 to 65536"},
	{strings.Replace(good, "dc-b", "dc-a", 1), `f:3:21: datacenters[1]: "dc-a": must be named only once`},
	{second("name: steady\n    rate: 1/s\n    duration: 1s"),
		`f:16:11: workflows[1].name: "steady": another workflow has that name`},
	{second(whole + "http: {method: G T}"),
		`f:19:20: workflows[1].http.method: "G T": must be an HTTP method, like GET`},
	{second(whole + "http: {url: 'ftp://x'}"),
		`f:19:17: workflows[1].http.url: "ftp://x": must be http://host or https://host`},
	{second(whole + "http: {ca: none.pem}"),
		"f:19:16: workflows[1].http.ca: open none.pem: " + syscall.ENOENT.Error()},
	{second(whole + "http: {ca: value.go}"),
		"f:19:16: workflows[1].http.ca: (no certificate): must be PEM text with -----BEGIN CERTIFICATE-----"},
	{second(whole + "http: {timeout: 1h}"), "f:19:21: workflows[1].http.timeout: 1h0m0s: must be 1ms to 10m"},
	{second(whole + "http: {headers: {a b: c}}"),
		`f:19:27: workflows[1].http.headers.a b: "a b": must be a header name`},
	{strings.Replace(good, "target: builtin\n", "", 1), `f:13:12: workflows[0].http.url: "/x": has no host: write ` +
		`target: http://HOST:PORT at the top, or the whole URL here`},
	{strings.Replace(good, "builtin", "TARGET", 1),
		`f:2:9: target: "TARGET": must be http://host or https://host, or builtin`},
	{strings.Replace(good, "builtin", "ftp://host", 1),
		`f:2:9: target: "ftp://host": must be http://host or https://host, or builtin`},
	{good + "priority: 10\n", "f:16:11: priority: 10: must be 0 to 9"},
	{good + "extensions: 6\n", "f:16:13: extensions: 6: must be 0 to 5"},
	{good + "lost_workers: ignore\n",
		`f:16:15: lost_workers: "ignore": must be one of redispatch, degrade, fail`},
}

// dependencyMistakes are in the keys by which a workflow waits for another workflow, or uses its values.
var dependencyMistakes = []mistake{
	{second(whole + "after: steady"), `f:19:12: workflows[1].after: "steady": must be a list, like [steady]`},
	{second(whole + "after: [stedy]"), `f:19:13: workflows[1].after[0]: "stedy": no workflow has that name`},
	{second(whole + "after: [b]"),
		`f:19:13: workflows[1].after[0]: "b": workflows would wait for each other: b after b`},
	{second(whole + "provide: [a]"), "f:19:14: workflows[1].provide: must be names with a place each, " +
		"like {token: {json: /user/token}}"},
	{second(whole + "provide: {a: /a}"),
		`f:19:18: workflows[1].provide.a: "/a": must be {json: /user/token}, {header: X-Session}, ` +
			"{cookie: session} or {regex: 'id=([0-9]+)'}"},
	{second(whole + "provide: {a: {jsn: /a}}"),
		"f:19:19: workflows[1].provide.a.jsn: must be {json: /user/token}, {header: X-Session}, " +
			"{cookie: session} or {regex: 'id=([0-9]+)'}"},
	{second(whole + "provide: {a: {json: a}}"),
		`f:19:18: workflows[1].provide.a: "a": must be a JSON pointer, such as /user/token`},
	{second(whole + "provide: {ok: {json: /ok}}"), "f:19:19: workflows[1].provide.ok: every workflow provides this " +
		"name, as a number of requests: choose another"},
	{second(whole + "http: {body: '${login.token}'}"),
		`f:19:18: workflows[1].http.body: ${login.token}: no workflow is called "login"; to send this text ` +
			"itself, write ${!login.token}"},
	{second(whole + "http: {headers: {A: '${steady.ok}'}}"), "f:19:21: workflows[1].http.headers: ${steady.ok}: " +
		`workflow "steady" does not complete before this one: name it in after`},
}

// Every error has a position and a correction.
func TestEveryMistakeIsReportedWithPlaceKeyAndWhatToWrite(t *testing.T) {
	for _, c := range slices.Concat(syntaxMistakes, missingKeys, typeMistakes, valueMistakes, dependencyMistakes) {
		job, err := Parse("f", []byte(c.file))
		assert.Nil(t, job)
		assert.EqualError(t, err, c.want, "%s", c.file)
		var mistake *Error
		assert.True(t, errors.As(err, &mistake))
	}
}

func TestTenMegabytesOfWorkflowsAreRefused(t *testing.T) {
	const workflow = "  - {name: x, rate: 1/s, duration: 1s}\n"
	_, err := Parse("f", []byte("name: a\nworkflows:\n"+strings.Repeat(workflow, 10<<20/len(workflow))))
	require.EqualError(t, err, "f: longer than 4 MiB, the most that is read")
	_, err = Parse("f", []byte("name: a\nworkflows:\n"+strings.Repeat(workflow, 1000)))
	require.EqualError(t, err, "f:3:3: workflows: 1000 of them: must be at most 64")
}

func FuzzParse(f *testing.F) {
	need.AddSeeds(f, good, second(whole+"http: {headers: {a b: c}}"), dependent, "a: &x {b: *x}\n<<: *x\n")
	f.Fuzz(func(t *testing.T, file string) {
		job, err := Parse("f", []byte(file))
		if (job == nil) == (err == nil) {
			t.Fatalf("a job or an error, never both or neither: %v", err)
		}
		var mistake *Error
		if err != nil && !errors.As(err, &mistake) {
			t.Fatalf("not an *Error: %v", err)
		}
	})
}
