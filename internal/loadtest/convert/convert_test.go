package convert

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/internal/loadtest/jobfile"
)

// setSecrets sets the environment variables that a generated job file uses for secrets to the values in the input that
// was converted.
func setSecrets(t *testing.T, f *File) {
	for _, s := range f.Secrets {
		if s.Value != "" {
			t.Setenv(s.Name, s.Value)
		}
	}
}

// parse parses a generated job file.
func parse(t *testing.T, f *File) *jobfile.Job {
	t.Helper()
	setSecrets(t, f)
	job, err := jobfile.Parse("job.yaml", f.Text)
	require.NoError(t, err, string(f.Text))
	return job
}

// target returns the only request of a job, as it is sent.
func target(t *testing.T, f *File) load.Target {
	t.Helper()
	job := parse(t, f)
	require.Len(t, job.Spec.Workflows, 1)
	sent, missing := job.Spec.Workflows[0].Target.FillValues(func(string) (string, bool) { return "", false })
	require.Empty(t, missing)
	return sent
}

func header(t load.Target, name string) (values []string) {
	for _, h := range t.Headers {
		if strings.EqualFold(h.Name, name) {
			values = append(values, h.Value)
		}
	}
	return values
}

func TestACurlCommandIsReadAsItIsCopied(t *testing.T) {
	t.Setenv("TOKEN", "t0k")
	t.Setenv("PORT", "8080")
	for name, c := range map[string]struct {
		command, method, url, body string
		headers                    map[string]string
	}{
		"Chrome, bash": {
			`curl 'http://127.0.0.1:8080/api/items?a=1&b=%20x' \
  -H 'accept: application/json' \
  -H 'content-type: application/json' \
  -b 'sid=1; theme=dark' \
  --data-raw $'{"text":"it\'s \\u0021","cost":"${5}"}' \
  --compressed --insecure`, "POST", "http://127.0.0.1:8080/api/items?a=1&b=%20x",
			`{"text":"it's \u0021","cost":"${5}"}`, map[string]string{
				"Accept": "application/json", "Cookie": "sid=1; theme=dark",
				"Accept-Encoding": "gzip, deflate, br, zstd",
			},
		},
		"Chrome, Windows": {
			"curl ^\"http://127.0.0.1:8080/a?b=1^&c=2^\" ^\r\n  -H ^\"accept: */*^\" ^\r\n" +
				"  --data-raw ^\"^{^\\^\"text^\\^\":^\\^\"50^%^ ^\\^\\^ a^\\^\"^}^\"", "POST",
			"http://127.0.0.1:8080/a?b=1&c=2",
			`{"text":"50% \\ a"}`, map[string]string{"Accept": "*/*"},
		},
		"documentation": {
			`$ curl -sSL -XPUT "http://127.0.0.1/v1/charges" -u sk_test:"" -d amount=2000 -d "currency=usd" -o out`,
			"PUT", "http://127.0.0.1/v1/charges", "amount=2000&currency=usd",
			map[string]string{
				"Authorization": "Basic c2tfdGVzdDo=", "Content-Type": "application/x-www-form-urlencoded",
			},
		},
		"variables": {
			`curl -H "Authorization: Bearer $TOKEN" "127.0.0.1/${TOKEN}"`, "GET", "http://127.0.0.1/t0k", "",
			map[string]string{"Authorization": "Bearer t0k"},
		},
		"query": {
			`curl -G http://127.0.0.1/find --data-urlencode "q=red & blue" -d page=2`, "GET",
			"http://127.0.0.1/find?q=red+%26+blue&page=2", "", nil,
		},
		"JSON": {
			`curl --json '{"a": 1}' http://127.0.0.1`, "POST", "http://127.0.0.1/", `{"a": 1}`,
			map[string]string{"Content-Type": "application/json", "Accept": "application/json"},
		},
		"JSON of another type": {
			`curl --json '{"a": 1}' http://127.0.0.1 -H 'Content-Type: application/vnd.api+json'`, "POST",
			"http://127.0.0.1/", `{"a": 1}`, map[string]string{"Content-Type": "application/vnd.api+json"},
		},
		"an empty body":  {`curl -d '' http://127.0.0.1/a`, "POST", "http://127.0.0.1/a", "", nil},
		"an empty query": {`curl -G -d '' http://127.0.0.1/a`, "GET", "http://127.0.0.1/a", "", nil},
		"a variable port": {
			`curl "http://127.0.0.1:$PORT/a?b=1"`, "GET", "http://127.0.0.1:8080/a?b=1", "", nil,
		},
		"an empty header": {
			`curl http://127.0.0.1 -H 'X-A;' -H 'Accept:'`, "GET", "http://127.0.0.1/", "",
			map[string]string{"X-A": ""},
		},
	} {
		file, err := Curl(c.command, "", "")
		require.NoError(t, err, name)
		got := target(t, file)
		require.Equal(t, c.method, got.Method, name)
		require.Equal(t, c.url, got.URL, name)
		require.Equal(t, c.body, string(got.Body), "%s:\n%s", name, file.Text)
		for key, value := range c.headers {
			require.Equal(t, []string{value}, header(got, key), "%s: %s", name, key)
		}
		require.NotContains(t, string(file.Text), "not taken over", name)
	}
}

func TestACurlCommandCanComeFromAFileOfWindows(t *testing.T) {
	text := "curl http://127.0.0.1/a \\\r\n -H 'X-A: é'\r\n"
	utf16 := []byte{0xff, 0xfe}
	for _, r := range text {
		utf16 = append(utf16, byte(r), byte(r>>8))
	}
	for _, saved := range []string{text, "\ufeff" + text, string(utf16)} {
		file, err := Curl(saved, "", "")
		require.NoError(t, err)
		require.Equal(t, []string{"é"}, header(target(t, file), "X-A"))
	}
}

func TestCurlOptionsThatCannotBeConvertedAreReported(t *testing.T) {
	file, err := Curl("curl --proxy http://127.0.0.1:3128 -F 'title=Sea' --limit-rate 1k http://127.0.0.1/a "+
		"http://127.0.0.1/b -c jar -u ann", "", "")

	require.NoError(t, err)
	for _, want := range []string{
		"# not taken over: curl's option proxy http://127.0.0.1:3128\n", "curl's option limit-rate 1k\n",
		"a second URL, http://127.0.0.1/b",
		"set the variable PASSWORD", "basic: 'ann:${secrets.PASSWORD}'", "multipart: {title: Sea}",
	} {
		require.Contains(t, string(file.Text), want)
	}
	for command, want := range map[string]string{
		"wget http://127.0.0.1": "Copy as cURL", "curl -H": "needs a value", "curl -v": "has no URL",
		"curl http://127.0.0.1/?a=1&b=2": "put the URL in quotes", "curl 'http://127.0.0.1": "cannot be read",
		"":                      "starts with curl",
		"curl ftp://127.0.0.1/": "http:// or https://", "curl -H Accept http://127.0.0.1": "a name and a value",
	} {
		_, err := Curl(command, "", "")
		require.ErrorContains(t, err, want, command)
	}
}

// harRecording is a browser recording in the HAR format.
const harRecording = `{"log": {"version": "1.2", "entries": [
	{"startedDateTime": "2026-05-01T10:00:00.000Z", "time": 100, "_resourceType": "document", "request":
		{"method": "GET", "url": "http://127.0.0.1:8080/", "headers": [{"name": ":authority", "value": "x"},
		{"name": "Host", "value": "x"},
		{"name": "User-Agent", "value": "Test"}, {"name": "Cookie", "value": "old=1"}]}},
	{"startedDateTime": "2026-05-01T10:00:00.150Z", "time": 10, "request": {"method": "GET",
		"url": "http://127.0.0.1:8080/style.css", "headers": [{"name": "User-Agent", "value": "Test"}]}},
	{"startedDateTime": "2026-05-01T10:00:00.200Z", "time": 10, "request": {"method": "GET",
		"url": "http://127.0.0.1:9090/count", "headers": []}},
	{"startedDateTime": "2026-05-01T10:00:02.100Z", "time": 10, "request": {"method": "POST",
		"url": "http://127.0.0.1:8080/login", "headers": [{"name": "User-Agent", "value": "Test"},
		{"name": "Content-Length", "value": "9"}, {"name": "Cookie", "value": "old=1; new=2"}],
		"postData": {"mimeType": "text/plain", "text": "a: 'b' ${c}"}}}]}}`

func TestARecordingBecomesStepsOfAUser(t *testing.T) {
	for _, prefix := range []string{"", "\ufeff"} {
		file, err := HAR([]byte(prefix+harRecording), HAROptions{NoStatic: true, Pauses: true})
		require.NoError(t, err)
		require.Contains(t, string(file.Text), "Left out: 1 to 127.0.0.1:9090")
		require.Contains(t, string(file.Text), "1 requests for static files")
		steps := parse(t, file).Spec.Workflows[0].Target.Iteration.Steps
		require.Len(t, steps, 2)
		home, login := steps[0], steps[1]
		require.Equal(t, "home", home.Name)
		require.Equal(t, "2s", home.Pause.String())
		require.Equal(t, []string{"old=1"}, header(home.Target, "Cookie"))
		require.Equal(t, "POST", login.Target.Method)
		require.Equal(t, "http://127.0.0.1:8080/login", login.Target.URL)
		require.Equal(t, []string{"Test"}, header(login.Target, "User-Agent"))
		require.Equal(t, []string{"old=1"}, header(login.Target, "Cookie"), "cookies that responses set are left out")
		require.Equal(t, "a: 'b' ${!c}", string(login.Target.Body))
	}
	_, err := HAR([]byte(strings.ReplaceAll(harRecording, `Z", "time"`, `+0000", "time"`)), HAROptions{})
	require.NoError(t, err, "some programs write the time zone as +0000")
	file, err := HAR([]byte(harRecording), HAROptions{Host: "127.0.0.1:9090"})
	require.NoError(t, err)
	require.Equal(t, "http://127.0.0.1:9090/count", target(t, file).URL)
	for text, want := range map[string]string{
		"{}": "no request", "<html>": "not a HAR file", "\xff\xff": "save the file as UTF-8",
	} {
		_, err := HAR([]byte(text), HAROptions{})
		require.ErrorContains(t, err, want)
	}
	_, err = HAR([]byte(harRecording), HAROptions{Host: "a"})
	require.ErrorContains(t, err, "no request to a: the file has 3 to 127.0.0.1:8080, 1 to 127.0.0.1:9090")
}

func TestValuesFromAResponseArePassedToLaterSteps(t *testing.T) {
	const at = `{"startedDateTime": "2026-05-01T10:00:0%d Z", "request": {"method": "%s", "url": "http://127.0.0.1%s",`
	entry := func(n int, method, path, rest string) string {
		return strings.Replace(fmt.Sprintf(at, n, method, path), " Z", "Z", 1) + rest
	}
	file, err := HAR([]byte(`{"log": {"entries": [`+strings.Join([]string{
		entry(0, "GET", "/login", `"headers": []}, "response": {"content": {"mimeType": "text/html",
			"text": "<form><input type='hidden' name='_csrf' value='c5r6f7c5r6f7'></form>"}}}`),
		entry(1, "POST", "/login", `"postData": {"text": "user=ann-2026x&_csrf=c5r6f7c5r6f7"}}, "response": {
			"headers": [{"name": "Set-Cookie", "value": "XSRF=x1y2z3x1y2z3; Path=/"}],
			"content": {"text":
				"{\"user\": \"ann-2026x\", \"auth\": {\"token\": \"t0k3n+t0k3n=\"}, \"cart\": 48213}"}}}`),
		entry(2, "GET", "/carts/48213?user=ann-2026x&t=t0k3n%2Bt0k3n%3D&day=482130",
			`"headers": [{"name": "Authorization", "value": "Bearer t0k3n+t0k3n="},
				{"name": "X-XSRF", "value": "x1y2z3x1y2z3"}]}}`),
	}, ",")+`]}}`), HAROptions{})
	require.NoError(t, err)
	steps := parse(t, file).Spec.Workflows[0].Target.Iteration.Steps
	require.Equal(t, []load.Provide{{Name: "_csrf", Pattern: `name='_csrf'[^>]*?\svalue='([^"']+)`, Decode: "html"}},
		steps[0].Target.Provide)
	require.Equal(t, "user=ann-2026x&_csrf=${_csrf}", string(steps[1].Target.Body))
	require.Equal(t, []load.Provide{
		{Name: "XSRF", Cookie: "XSRF"}, {Name: "cart", Pointer: "/cart"}, {Name: "token", Pointer: "/auth/token"},
	}, steps[1].Target.Provide)
	require.Equal(t, "http://127.0.0.1/carts/${cart}?user=ann-2026x&t=${token}&day=482130", steps[2].Target.URL)
	require.Equal(t, []string{"Bearer ${token}"}, header(steps[2].Target, "Authorization"))
	require.Equal(t, []string{"${XSRF}"}, header(steps[2].Target, "X-XSRF"))
}

func TestARecordedFormKeepsItsEncoding(t *testing.T) {
	file, err := HAR([]byte(`{"log": {"entries": [
		{"startedDateTime": "2026-05-01T10:00:00Z", "request": {"method": "POST", "url": "http://127.0.0.1/up",
			"headers": [{"name": "Content-Type", "value": "multipart/form-data; boundary=--x"}],
			"postData": {"mimeType":
			"multipart/form-data; boundary=--x", "params": [{"name": "title", "value": "Sea ${a}"},
			{"name": "day", "value": "1"}, {"name": "day", "value": "{}", "contentType": "application/json"},
			{"name": "photo", "fileName": "sea.png"}]}}},
		{"startedDateTime": "2026-05-01T10:00:01Z", "request": {"method": "POST", "url": "http://127.0.0.1/in",
			"postData": {"mimeType": "application/x-www-form-urlencoded", "params": [{"name": "a", "value": "b c"}]}}},
		{"startedDateTime": "2026-05-01T10:00:02Z", "request": {"method": "GET", "url": "wss://127.0.0.1/live"}},
		{"startedDateTime": "2026-05-01T10:00:02Z", "request": {"method": "GET", "url": "http://127.0.0.1/chat"},
			"response": {"status": 101}}]}}`), HAROptions{})
	require.NoError(t, err)
	steps := parse(t, file).Spec.Workflows[0].Target.Iteration.Steps
	require.Len(t, steps, 2)
	up := steps[0].Target
	require.Regexp(t, "^multipart/form-data; boundary=windtunnel-", header(up, "Content-Type")[0])
	for _, want := range []string{
		"\r\n\r\nSea ${!a}\r\n", "name=\"day\"\r\n\r\n1\r\n", "Content-Type: application/json\r\n\r\n{}",
	} {
		require.Contains(t, string(up.Body), want)
	}
	require.Equal(t, "a=b+c", string(steps[1].Target.Body))
	require.Contains(t, string(file.Text),
		"Left out: WebSocket connections to wss://127.0.0.1/live, http://127.0.0.1/chat.")
	require.Contains(t, string(file.Text), "not taken over: the file sea.png")
}

func TestVegetaTargetsBecomeWorkflowsWithEqualLoad(t *testing.T) {
	for name, text := range map[string]string{
		"http": "# a comment\r\nGET http://127.0.0.1:8080/a?b=1 HTTP/1.1\r\nX-A: 1\r\nX-A: 2\r\n\r\n" +
			"POST http://127.0.0.1:8081/c\r\n",
		"json": `{"method": "GET", "url": "http://127.0.0.1:8080/a?b=1", "header": {"X-A": ["1", "2"]}}` + "\n" +
			`{"method": "POST", "url": "http://127.0.0.1:8081/c"}` + "\n",
	} {
		file, err := Vegeta([]byte(text), "", "")
		require.NoError(t, err, name)
		job := parse(t, file)
		require.Len(t, job.Spec.Workflows, 2)
		a, c := job.Spec.Workflows[0], job.Spec.Workflows[1]
		require.Equal(t, "http://127.0.0.1:8080/a?b=1", a.Target.URL)
		require.Equal(t, []string{"1", "2"}, header(a.Target, "X-A"))
		require.Equal(t, "POST http://127.0.0.1:8081/c", c.Target.Method+" "+c.Target.URL)
		require.Equal(t, a.Plan.Arrivals(), c.Plan.Arrivals())
	}
	file, err := Vegeta([]byte(`{"method": "POST", "url": "http://127.0.0.1/", "body": "/wA="}`), "", "")
	require.NoError(t, err)
	require.Contains(t, string(file.Text), "not taken over: a body of 2 bytes that is not text")
	file, err = Vegeta([]byte("POST http://127.0.0.1/\n@order.json\n"), "", "")
	require.NoError(t, err)
	require.Contains(t, string(file.Text), "body_file: order.json")
	for text, want := range map[string]string{
		"": "no target", "hello": "line 1:", "GET http://127.0.0.1/\nhello": "line 2: \"hello\": must be a header",
		"{\"method\": 1}": "line 1: not a target",
	} {
		_, err := Vegeta([]byte(text), "", "")
		require.ErrorContains(t, err, want, text)
	}
}

func TestManyVegetaTargetsAreRowsOfAFile(t *testing.T) {
	text := strings.Repeat("GET http://127.0.0.1/a?b=1,2\nGET http://127.0.0.1/c\n", 50)
	file, err := Vegeta([]byte(text), "job.csv", "")
	require.NoError(t, err)
	require.True(t, strings.HasPrefix(string(file.Rows), "method,path\nGET,\"a?b=1,2\"\nGET,c\n"), "%s", file.Rows)
	require.Contains(t, string(file.Text), "data: {file: job.csv}")
	_, err = Vegeta([]byte(text), "", "")
	require.ErrorContains(t, err, "100 targets need a data file")
	_, err = Vegeta([]byte(text+"POST http://127.0.0.1/c\n"), "job.csv", "")
	require.ErrorContains(t, err, "at most 64")
}

func TestOptionsAreReadLikeCurlDoes(t *testing.T) {
	for command, want := range map[string]string{
		"curl --retry-max-time 60 http://127.0.0.1/x":              "GET http://127.0.0.1/x",
		"curl --req=PUT --url=http://127.0.0.1/x":                  "", // --req may be --request or --request-target
		"curl --request=PUT --url=http://127.0.0.1/x":              "PUT http://127.0.0.1/x",
		"curl --insec --max-ti 5 http://127.0.0.1/x":               "GET http://127.0.0.1/x",
		"curl -sXPUT -kLo/dev/null http://127.0.0.1/x":             "PUT http://127.0.0.1/x",
		"curl --data a=1 --no-get http://127.0.0.1/x":              "POST http://127.0.0.1/x",
		"curl http://127.0.0.1/x --next -d a=1 http://127.0.0.1/y": "GET http://127.0.0.1/x",
		"curl --frobnicate 1 http://127.0.0.1/x":                   "",
		"curl --no-header http://127.0.0.1/x":                      "",
		"curl -~ http://127.0.0.1/x":                               "",
		"curl --silent=1 http://127.0.0.1/x":                       "",
		"curl -K file http://127.0.0.1/x":                          "",
		"curl --digest -u a:b http://127.0.0.1/x":                  "",
		"curl --resolve a:80:127.0.0.1 http://a/x":                 "",
		"curl --unix-socket /run/x http://127.0.0.1/x":             "",
		"curl -F a=1 -d b=1 http://127.0.0.1/x":                    "",
		"curl 'http://127.0.0.1/[1-9]'":                            "",
		"curl http://127.0.0.1/$(id)":                              "",
		"curl http://127.0.0.1/${A%x}":                             "",
		"curl -d @- http://127.0.0.1/":                             "",
	} {
		file, err := Curl(command, "", "")
		if want == "" {
			require.Error(t, err, command)
			continue
		}
		require.NoError(t, err, command)
		got := target(t, file)
		require.Equal(t, want, got.Method+" "+got.URL)
	}
}

// A curl command names files relative to its working directory, but a job names them relative to the job file.
func TestFilesAreNamedFromTheFolderOfTheJob(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.Mkdir("jobs", 0o700))
	require.NoError(t, os.WriteFile("a.json", []byte("{}"), 0o600))
	file, err := Curl("curl --json @a.json http://127.0.0.1", "jobs", "")
	require.NoError(t, err)
	job, err := jobfile.Parse("jobs/job.yaml", file.Text)
	require.NoError(t, err, "%s", file.Text)
	require.Equal(t, "{}", string(job.Spec.Workflows[0].Target.Body))
	file, err = Curl("curl -d @b.txt http://127.0.0.1", "", "")
	require.NoError(t, err)
	require.Contains(t, string(file.Text), "# b.txt does not exist yet")
	require.Contains(t, string(file.Text), "body_file: b.txt")
}

func FuzzCurl(f *testing.F) {
	need.AddSeeds(f,
		`curl 'http://127.0.0.1/a' -H 'a: b' --data-raw $'x\n' -F 'a=@b;type=c'`,
		"curl ^\"http://127.0.0.1/^\" ^\n -d ^\"\\^\"a\\\\^\"",
		`curl $'0\0'`,
	)
	f.Fuzz(func(t *testing.T, text string) {
		file, err := Curl(text, "", "")
		if err != nil {
			return
		}
		_, err = jobfile.Parse("job.yaml", file.Text)
		var mistake *jobfile.Error
		if err != nil {
			require.ErrorAs(t, err, &mistake)
			require.NotEmpty(t, mistake.Key, "the file is valid YAML: %v\n%s", err, file.Text)
		}
	})
}
