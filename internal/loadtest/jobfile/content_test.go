package jobfile

import (
	"io"
	"mime"
	"mime/multipart"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/load"
)

// requestOf returns the request of a job file with these lines in its workflow.
func requestOf(t *testing.T, lines string) (load.Target, error) {
	t.Helper()
	folder := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(folder, "a.bin"), []byte("\x00\xff\r\n"), 0o600))
	job, err := Parse(filepath.Join(folder, "job.yaml"), []byte("name: j\ntarget: http://h\nworkflows:\n"+
		"  - {name: login, rate: 1/s, duration: 1s, provide: {id: {json: /id}}}\n"+
		"  - {name: w, after: [login], rate: 1/s, duration: 1s, "+lines+"}\n"))
	if err != nil {
		return load.Target{}, err
	}
	return job.Spec.Workflows[1].Target, nil
}

func TestABodyIsEncodedByItsKind(t *testing.T) {
	for _, c := range []struct{ http, body, kind, method string }{
		{`json: {b: 7, a: [true, null, 1.50, "7", yes, 2026-01-02, 0x10, 1_000]}`,
			`{"b":7,"a":[true,null,1.50,"7","yes","2026-01-02",16,1000]}`, "application/json", "POST"},
		{`json: {id: "${login.id}", html: "<&>"}`, `{"id":"${login.id}","html":"<&>"}`, "application/json", "POST"},
		{`json: '{"a": 1}'`, `{"a": 1}`, "application/json", "POST"},
		{`json: text`, `"text"`, "application/json", "POST"},
		{`json: {a: 1}, method: put, headers: {content-type: application/vnd.api+json}`, `{"a":1}`,
			"application/vnd.api+json", "PUT"},
		{`form: {q: "a b&c=d", id: "x${login.id}/", tag: [a, ü]}`, `q=a+b%26c%3Dd&id=x${login.id}%2F&tag=a&tag=%C3%BC`,
			"application/x-www-form-urlencoded", "POST"},
		{`body_file: a.bin`, "\x00\xff\r\n", "application/octet-stream", "POST"},
	} {
		target, err := requestOf(t, "http: {"+c.http+"}")
		require.NoError(t, err, c.http)
		require.Equal(t, c.body, string(target.Body))
		require.Equal(t, c.method, target.Method)
		require.Len(t, target.Headers, 1)
		require.Equal(t, c.kind, target.Headers[0].Value)
	}
}

func TestAnEmptyHeaderSuppressesTheImpliedHeader(t *testing.T) {
	target, err := requestOf(t, "http: {body_file: a.bin, headers: {content-type: , X-A: ''}}")
	require.NoError(t, err)
	require.Equal(t, []load.Header{{Name: "X-A"}}, target.Headers)
}

func TestAValueInJSONKeepsItsType(t *testing.T) {
	for http, want := range map[string]string{
		`json: {id: "${login.id}", text: "x${login.id}"}`: `{"id":60,"text":"x60"}`,
		`json: '{"id": "${login.id}"}'`:                   `{"id": "60"}`,
		`body: '{"id": "${login.id}"}'`:                   `{"id": "60"}`,
	} {
		target, err := requestOf(t, "http: {"+http+"}")
		require.NoError(t, err)
		filled, missing := target.FillProvided(func(string) (load.Value, bool) {
			return load.Value{Value: "60", JSON: true}, true
		})
		require.Empty(t, missing)
		require.Equal(t, want, string(filled.Body))
	}
	target, err := requestOf(t, "http: {json: {a: 1}}, steps: [{name: s, http: {body: b}}]")
	require.NoError(t, err)
	require.False(t, target.Iteration.Steps[0].Target.TypedBody)
}

func TestAMultipartFormHasItsTextsAndFiles(t *testing.T) {
	t.Setenv("KIND", "bin")
	const lines = `http: {multipart: [{title: "a ü", photo: {name: 'a"b.png', file: a.bin, type: image/png}, ` +
		`raw: [{file: "a.${env.KIND}"}, {file: a.bin, name: '', type: ''}, b]}, ` +
		`{title: {text: '{}', type: application/json}}]}`
	target, err := requestOf(t, lines)
	require.NoError(t, err)
	again, err := requestOf(t, lines)
	require.NoError(t, err)
	require.Equal(t, target, again, "parsing a file twice must give the same request")
	_, parameters, err := mime.ParseMediaType(target.Headers[0].Value)
	require.NoError(t, err)
	parts := multipart.NewReader(strings.NewReader(string(target.Body)), parameters["boundary"])
	for _, want := range [][4]string{
		{"title", "", "", "a ü"}, {"photo", "a%22b.png", "image/png", "\x00\xff\r\n"},
		{"raw", "a.bin", "application/octet-stream", "\x00\xff\r\n"},
		{"raw", "", "", "\x00\xff\r\n"}, {"raw", "", "", "b"},
		{"title", "", "application/json", "{}"},
	} {
		part, err := parts.NextRawPart()
		require.NoError(t, err)
		data, err := io.ReadAll(part)
		require.NoError(t, err)
		kind := part.Header.Get("Content-Type")
		require.Equal(t, want, [4]string{part.FormName(), part.FileName(), kind, string(data)})
	}
	_, err = parts.NextPart()
	require.ErrorIs(t, err, io.EOF)
}

func TestAuthenticationAndCompressionAreHeaders(t *testing.T) {
	for lines, want := range map[string]load.Header{
		`basic: "ann:p:w"`:                         {Name: "Authorization", Value: "Basic YW5uOnA6dw=="},
		`bearer: "${login.id}"`:                    {Name: "Authorization", Value: "Bearer ${login.id}"},
		`compressed: yes`:                          {Name: "Accept-Encoding", Value: "gzip, deflate, br, zstd"},
		`bearer: a, headers: {authorization: own}`: {Name: "authorization", Value: "own"},
	} {
		target, err := requestOf(t, "http: {"+lines+"}")
		require.NoError(t, err, lines)
		require.Equal(t, []load.Header{want}, target.Headers)
	}
	target, err := requestOf(t, "http: {compressed: false, keep_alive: no, version: HTTP/2.0, connections: 5}")
	require.NoError(t, err)
	require.Empty(t, target.Headers)
	require.True(t, target.NoKeepAlive)
	require.Equal(t, load.HTTP2, target.Version)
	require.EqualValues(t, 5, target.Connections)
}

func TestChecksAreReadInTheirOrder(t *testing.T) {
	target, err := requestOf(t, `checks: {status: [200, 3xx], body: [a, b], matches: "[0-9]", json: {/id: 7, /x: },`+
		` headers: {Content-Type: json}, time: 1 s}`)
	require.NoError(t, err)
	require.Equal(t, []load.Check{
		{Kind: load.CheckStatus, Want: "200, 3xx"}, {Kind: load.CheckBody, Want: "a"},
		{Kind: load.CheckBody, Want: "b"}, {Kind: load.CheckMatches, Want: "[0-9]"},
		{Kind: load.CheckJSON, Name: "/id", Want: "7"},
		{Kind: load.CheckJSON, Name: "/x"}, {Kind: load.CheckHeader, Name: "Content-Type", Want: "json"},
		{Kind: load.CheckTime, Want: "1s"},
	}, target.Checks)
}

func TestMistakesInARequestAreExplained(t *testing.T) {
	for _, c := range [][2]string{
		{"http: {body: a, json: {}}", "http.json: there is another body: write one of body, json, form, multipart"},
		{"http: {json: {a: .inf}}", `http.json: ".inf": no number that JSON has: put it in quotes to send a text`},
		{"http: {json: {zip: 01067}}", `http.json: "01067": put it in quotes to send a text`},
		{"http: {basic: ann}", "http.basic: must be USER:PASSWORD"},
		{"http: {basic: 'a:b', bearer: c}", "http.bearer: write one of basic and bearer"},
		{"http: {body_file: none}", "none: " + syscall.ENOENT.Error()},
		{"http: {multipart: {a: {name: b}}}", "http.multipart.a: must be a text, or {file: PATH}"},
		{"http: {version: 3}", `http.version: "3": must be auto, 1.1 or 2`},
		{"http: {certificate: a.bin}", "http.certificate: (failed to find any PEM data in certificate input): must"},
		{"checks: {status: ok}", `checks.status: "ok": must be a status, or several, like 200, 2xx or 200-299`},
		{"checks: {matches: '('}", `checks.matches: "(": must be a regular expression`},
		{"checks: {time: 5}", `checks.time: "5": has no unit: write 5s, 5m or 5ms`},
		{"checks: {json: {user: a}}", `checks.json: "user": must be a place in the body, like /user/name`},
	} {
		_, err := requestOf(t, c[0])
		require.ErrorContains(t, err, c[1], c[0])
	}
}

func TestAFileInAJobIsNotTheStandardInput(t *testing.T) {
	for _, http := range []string{"body_file: '-'", "ca: '-'", "multipart: {a: {file: '-'}}"} {
		_, err := Parse("job.yaml", []byte("name: j\ntarget: http://h\nworkflows:\n"+
			"  - {name: w, rate: 1/s, duration: 1s, http: {"+http+"}}\n"))
		require.ErrorContains(t, err, "must be the path of a file, not the standard input", http)
	}
}

func TestABodyFileOverTheLimitIsRefusedWithItsKeyAndSize(t *testing.T) {
	folder := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(folder, "film"), nil, 0o600))
	require.NoError(t, os.Truncate(filepath.Join(folder, "film"), 300<<20))
	_, err := Parse(filepath.Join(folder, "job.yaml"), []byte("name: a\ntarget: http://127.0.0.1:8080\n"+
		"workflows: [{name: a, rate: 1/s, duration: 1s, http: {body_file: film}}]"))
	require.Regexp(t, `http.body_file: .*film has 300 MiB: must be at most 256 MiB`, err.Error())
}
