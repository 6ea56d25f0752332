package growth

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"

	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// The exit codes of a job that has completed. A busy machine can leave it without a verdict.
var completed = []int{0, 6}

const oneRequest = "users: 1\niterations: 1\n"

func loadRows() []row {
	return []row{
		{"run/requests", 4000, job(func(s *sample, head string) {
			s.writeText("job.yaml", head+fmt.Sprintf("workflows: [{name: a, users: 1, iterations: %d}]", s.n))
		})},
		{"run/users", 500, job(func(s *sample, head string) {
			s.writeText("job.yaml", head+fmt.Sprintf(
				"workflows: [{name: a, users: %d, iterations: 2, pause: 1s}]", s.n))
		})},
		{"run/workflows", 6, job(workflows)},
		{"run/steps", 25, job(func(s *sample, head string) {
			s.write("job.yaml", head+"users: 2\niterations: 20\nworkflows:\n- name: a\n  steps:\n", s.n,
				"  - {name: s%[1]d, http: {url: /%[1]d}, checks: {status: 200}}\n", "")
		})},
		{"run/thresholds", 25, job(func(s *sample, head string) {
			s.write("job.yaml", head+"workflows: [{name: a, rate: 100/s, duration: 2s}]\nthresholds:\n", s.n,
				"- p50.%[1]d1 < 1m\n", "")
		})},
		{"run/windows", 40, job(func(s *sample, head string) {
			s.writeText("job.yaml", head+fmt.Sprintf(
				"windows: {size: 50ms}\nworkflows: [{name: a, rate: 40/s, duration: %dms}]", 50*s.n))
		})},
		{"run/csv-rows", 100_000, dataFile("users.csv", "email,password\n", "u%d@shop.example,%x\n")},
		{"run/json-rows", 20_000, dataFile("users.jsonl", "", `{"email": "u%d@shop.example", "password": "%x"}`+"\n")},
		{"run/body-bytes", 10 << 20, job(func(s *sample, head string) {
			s.write("body.txt", "a", s.n/32, "%023d%08x\n", "")
			s.writeText("job.yaml", head+oneRequest+"workflows: [{name: a, http: {body_file: body.txt}}]")
		})},
		{"run/response-bytes", 100_000, checkedResponses},
		{"run/workers", 4, func(s *sample) {
			s.writeText("job.yaml", s.jobHead()+fmt.Sprintf(
				"workflows: [{name: a, rate: %d/s, duration: 2s, cores: %d}]", 20*s.n, s.n))
			s.runJob(fmt.Sprint("--workers=", s.n)).measure(completed...)
		}},
		{"load/users", 500, func(s *sample) {
			s.writeText("job.yaml", s.jobHead()+fmt.Sprintf(
				"workflows: [{name: a, function: visit, users: %d, iterations: 2, pause: 1s}]", s.n))
			s.runJob("--program", s.build(s.T, "worker", "testdata/worker", "build")).measure(completed...)
		}},
		{"report/workflows", 6, afterJob(func(s *sample) { s.windtunnel("report", "result.json").measure(0) })},
		{"compare/workflows", 6, afterJob(func(s *sample) {
			s.windtunnel("compare", "result.json", "result.json").measure(0)
		})},
		{"page/workflows", 6, func(s *sample) {
			need.Program(s, "chromium", "google-chrome")
			afterJob(func(s *sample) { s.show("result.html") })(s)
		}},
	}
}

// jobHead starts a target, and returns the first lines of a job file for it.
func (s *sample) jobHead() string {
	return "name: growth\ntarget: http://" + s.windtunnel("target", "--listen=127.0.0.1:0").address() + "\n"
}

// address returns the first address that a server prints.
func (p *process) address() string { return p.await(`(127\.0\.0\.1:\d+)\D`) }

// runJob runs job.yaml, with every kind of output.
func (s *sample) runJob(args ...string) *process {
	return s.windtunnel(append([]string{
		"run", "job.yaml", "--out=result.json", "--html=result.html", "--markdown=result.md", "--csv=result.csv",
		"--junit=result.xml",
	}, args...)...)
}

// job measures the job.yaml that write writes.
func job(write func(s *sample, head string)) func(*sample) {
	return func(s *sample) {
		write(s, s.jobHead())
		s.runJob().measure(completed...)
	}
}

func workflows(s *sample, head string) {
	s.write("job.yaml", head+"workflows:\n", s.n,
		"- {name: w%[1]d, rate: 10/s, duration: 4s, http: {url: /%[1]d}}\n", "")
}

// afterJob measures what reads the outputs of a job with n workflows.
func afterJob(measure func(*sample)) func(*sample) {
	return func(s *sample) {
		workflows(s, s.jobHead())
		s.runJob().exits(completed...)
		measure(s)
	}
}

func dataFile(name, titles, row string) func(*sample) {
	return job(func(s *sample, head string) {
		s.write(name, titles, s.n, row, "")
		s.writeText("job.yaml", head+oneRequest+
			"workflows: [{name: a, data: {file: "+name+"}, http: {url: '/?u=${email}&p=${password}'}}]")
	})
}

func checkedResponses(s *sample) {
	const item = `{"id": 7, "a": "b"},`
	body := `{"items": [` + strings.Repeat(item, s.n/len(item)) + `{"id": 8}], "last": "end"}`
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, body) }))
	defer server.Close()
	s.writeText("job.yaml", "name: growth\ntarget: "+server.URL+`
workflows:
- name: a
  users: 1
  iterations: 10
  checks: {json: {/last: end}, matches: 'e.d"}$', without_body: error}
  provide: {id: {json: '$.items[?@.id > 7].id'}}`)
	s.runJob().measure(completed...)
}
