package convert

import (
	"bytes"
	"cmp"
	"net/http"
	"strings"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/load/generate"
	"github.com/windtunnel/windtunnel/internal/loadtest/jobfile"
)

// requestsOf returns the requests of one iteration of a job, without sending them. A placeholder whose value is unknown
// is replaced by its name.
func requestsOf(t require.TestingT, f *File, iteration uint64) (requests []*http.Request) {
	text := string(f.Text)
	for _, s := range f.Secrets {
		text = strings.ReplaceAll(text, "${secrets."+s.Name+"}", cmp.Or(s.Value, s.Name))
	}
	job, err := jobfile.Parse("job.yaml", []byte(text))
	require.NoError(t, err, string(f.Text))
	made := generate.NewSource("test").Iteration(iteration)
	for _, workflow := range job.Spec.Workflows {
		for _, step := range workflow.Target.Requests() {
			filled, _ := step.FillStep(func(name string) (load.Value, bool) {
				if e, known, _ := generate.Parse(name); known {
					return load.Value{Value: made.Value(e, time.Unix(1e9, 0)), JSON: e.IsNumber}, true
				}
				return load.Value{Value: name}, true
			})
			address, err := load.ParseURL(filled.URL)
			require.NoError(t, err)
			r, err := http.NewRequest(filled.Method, address.String(), bytes.NewReader(filled.Body))
			require.NoError(t, err)
			for _, h := range filled.Headers {
				r.Header.Add(h.Name, h.Value)
			}
			requests = append(requests, r)
		}
	}
	return requests
}

// lastSent returns the last request of a job as one line: method, path, headers and body.
func lastSent(t require.TestingT, f *File) string {
	requests := requestsOf(t, f, 0)
	r := requests[len(requests)-1]
	var out bytes.Buffer
	out.WriteString(r.Method + " " + r.URL.RequestURI() + " ")
	require.NoError(t, r.Header.Write(&out))
	_, err := out.ReadFrom(r.Body)
	require.NoError(t, err)
	return strings.TrimSpace(strings.ReplaceAll(out.String(), "\r\n", " "))
}

// comments returns the comments of a job file, without their line breaks.
func comments(f *File) string {
	var all []string
	for line := range strings.Lines(string(f.Text)) {
		if text, is := strings.CutPrefix(strings.TrimSpace(line), "#"); is {
			all = append(all, strings.TrimSpace(text))
		}
	}
	return strings.Join(all, " ")
}

// requireNote checks that a comment in the job file contains want. If want is empty, it checks that no comment reports
// anything as missing from the job.
func requireNote(t require.TestingT, f *File, want string) {
	if want == "" {
		require.NotContains(t, comments(f), "not taken over")
	}
	require.Contains(t, comments(f), want)
}
