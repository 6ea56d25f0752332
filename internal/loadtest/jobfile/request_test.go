package jobfile

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/load"
)

func TestFlagsMakeTheJobThatAFileWouldHave(t *testing.T) {
	file, err := Parse("f", []byte("name: request\nworkflows:\n  - {name: request, rate: 100/s, duration: 30s, "+
		"http: {url: 'http://localhost:8080/a?b=c', method: PUT, headers: {X-A: 'b: c', Content-Type: text/plain}, "+
		"body: hello}}\n"))
	require.NoError(t, err)
	flags, err := Request{
		URL: "http://localhost:8080/a?b=c", Rate: "100 / s", For: "30 s", Method: "put",
		Headers: []string{"X-A: b: c", "Content-Type:text/plain"}, Body: "hello",
	}.Job()
	require.NoError(t, err)
	require.Equal(t, file, flags)
}

func TestTheContentTypeFollowsFromTheBody(t *testing.T) {
	path := filepath.Join(t.TempDir(), "body")
	require.NoError(t, os.WriteFile(path, []byte("a=\xff\n"), 0o600))
	for body, want := range map[string]load.Target{
		"":         {Method: "GET", Body: []byte{}},
		`{"a": 1}`: {Method: "POST", Body: []byte(`{"a": 1}`), Headers: announced("application/json")},
		"a=1":      {Method: "POST", Body: []byte("a=1"), Headers: announced("application/x-www-form-urlencoded")},
		"@" + path: {Method: "POST", Body: []byte("a=\xff\n"), Headers: announced("application/x-www-form-urlencoded")},
	} {
		job, err := Request{URL: "http://h", Rate: "1/s", For: "1s", Body: body}.Job()
		require.NoError(t, err)
		want.URL, want.Timeout = "http://h", 10*time.Second
		require.Equal(t, want, job.Spec.Workflows[0].Target)
	}
}

func TestStagesOfFlagsReplaceRateAndDuration(t *testing.T) {
	job, err := Request{URL: "http://h", Stages: "0..100/s:30s,100/s:1m", Arrivals: "poisson"}.Job()
	require.NoError(t, err)
	plan := job.Spec.Workflows[0].Plan
	require.Equal(t, 90*time.Second, plan.Duration)
	require.EqualValues(t, 1500+6000, plan.Arrivals())
	require.NotZero(t, plan.Seed)
	_, err = Request{URL: "http://h", Stages: "0..100/s:30s", Rate: "5/s"}.Job()
	require.EqualError(t, err, "--rate: leave it out: stages have their own rates and times")
	_, err = Request{URL: "http://h", Stages: "30s:100"}.Job()
	require.EqualError(t, err, `--stages: "30s:100": `+stageForm)
}

// announced returns the header that announces a body of this content type.
func announced(kind string) []load.Header { return []load.Header{{Name: "Content-Type", Value: kind}} }

func TestFurtherFlagsAreKeysOfAJobFile(t *testing.T) {
	job, err := Request{
		URL: "http://h", Rate: "1/s", For: "1s", Headers: []string{"authorization: own"}, Body: "{}",
		HTTP:   map[string]string{"compressed": "true", "basic": "a:b", "redirects": "20", "version": "1.1"},
		Checks: map[string]string{"status": "2xx"},
	}.Job()
	require.NoError(t, err)
	require.Equal(t, load.Target{
		Method: "POST", URL: "http://h", Body: []byte("{}"), Timeout: 10 * time.Second,
		Redirects: 20, Version: load.HTTP1,
		Headers: []load.Header{
			{Name: "authorization", Value: "own"}, {Name: "Content-Type", Value: "application/json"},
			{Name: "Accept-Encoding", Value: "gzip, deflate, br, zstd"},
		},
		Checks: []load.Check{{Kind: load.CheckStatus, Want: "2xx"}},
	}, job.Spec.Workflows[0].Target)
}

func TestMistakesInFlagsNameTheFlag(t *testing.T) {
	for want, change := range map[string]func(*Request){
		"--url is missing: write --url http://127.0.0.1:8080/":         func(r *Request) { r.URL = "" },
		`--url: "localhost:8080": must be http://host or https://host`: func(r *Request) { r.URL = "localhost:8080" },
		"--rate is missing: write --rate 100/s":                        func(r *Request) { r.Rate = "" },
		`--rate: "100": has no time: write 100/s`:                      func(r *Request) { r.Rate = "100" },
		`--for: "10": has no unit: write 10s, 10m or 10ms`:             func(r *Request) { r.For = "10" },
		`--url: "ftp://h": must be http://host or https://host`:        func(r *Request) { r.URL = "ftp://h" },
		`-X: "G T": must be an HTTP method, like GET`:                  func(r *Request) { r.Method = "G T" },
		`-H: "a b": must be a header name`: func(r *Request) {
			r.Headers = []string{"a b: c"}
		},
		`-H: "a": must be a name and a value, like "Accept: text/plain"`: func(r *Request) {
			r.Headers = []string{"a"}
		},
		"-d: 1048577: must be at most 1048576 bytes": func(r *Request) { r.Body = string(make([]byte, 1<<20+1)) },
		`--http: "3": must be auto, 1.1 or 2`:        func(r *Request) { r.HTTP = map[string]string{"version": "3"} },
		"--user: must be USER:PASSWORD":              func(r *Request) { r.HTTP = map[string]string{"basic": "ann"} },
		"-d: open none: " + syscall.ENOENT.Error():   func(r *Request) { r.Body = "@none" },
	} {
		request := Request{URL: "http://h", Rate: "1/s", For: "1s"}
		change(&request)
		_, err := request.Job()
		require.EqualError(t, err, want)
	}
}

func TestABinaryFileOfAFlagHasNoPlaceholders(t *testing.T) {
	name := filepath.Join(t.TempDir(), "a.png")
	require.NoError(t, os.WriteFile(name, []byte("\xff${uuid}${!"), 0o600))
	job, err := Request{URL: "http://127.0.0.1/", Users: "1", Iterations: "1", Body: "@" + name}.Job()
	require.NoError(t, err)
	sent, missing := job.Spec.Workflows[0].Target.FillIteration(func(string) (string, bool) { return "", false })
	require.Empty(t, missing)
	require.Equal(t, "\xff${uuid}${!", string(sent.Body))
}
