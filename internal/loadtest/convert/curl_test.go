package convert

import (
	"context"
	"fmt"
	"io"
	"mime"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	loadhttp "github.com/windtunnel/windtunnel/core/load/http"
	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/internal/loadtest/jobfile"
)

// echo is a server that keeps what it receives.
type echo struct {
	plain, secure string // the base URLs of its server without TLS, and of its server with TLS
	mu            sync.Mutex
	received      []string
}

func serveEcho(t *testing.T) *echo {
	e := &echo{}
	plain, secure := httptest.NewUnstartedServer(e), httptest.NewUnstartedServer(e)
	plain.Config.Protocols = new(http.Protocols)
	plain.Config.Protocols.SetHTTP1(true)
	plain.Config.Protocols.SetUnencryptedHTTP2(true)
	plain.Start()
	t.Cleanup(plain.Close)
	secure.EnableHTTP2 = true
	secure.StartTLS()
	t.Cleanup(secure.Close)
	e.plain, e.secure = plain.URL, secure.URL
	return e
}

// names returns a replacer of the placeholders URL, TLS and HOST by the addresses of the servers. If byAddress is
// false, it replaces the addresses by the placeholders.
func (e *echo) names(byAddress bool) *strings.Replacer {
	pairs := []string{"URL", e.plain, "TLS", e.secure, "HOST", strings.TrimPrefix(e.plain, "http://")}
	if !byAddress {
		slices.Reverse(pairs)
		pairs = append(pairs, strings.TrimPrefix(e.secure, "https://"), "HOST")
	}
	return strings.NewReplacer(pairs...)
}

var (
	escapes = regexp.MustCompile(`%[0-9a-f]{2}`)
	agent   = regexp.MustCompile(`^curl/[0-9.]+$`)
)

// ServeHTTP records a request. It omits headers that differ between runs, or that only offer another protocol.
func (e *echo) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	text := string(body)
	kind := r.Header.Get("Content-Type")
	if _, parameters, err := mime.ParseMediaType(kind); err == nil && parameters["boundary"] != "" {
		text = strings.ReplaceAll(text, parameters["boundary"], "BOUNDARY")
		r.Header.Del("Content-Length") // depends on the boundary
		r.Header.Set("Content-Type", strings.ReplaceAll(kind, parameters["boundary"], "BOUNDARY"))
	}
	if r.Header.Get("Upgrade") != "" {
		r.Header.Del("Connection")
	}
	for _, name := range []string{"Upgrade", "Http2-Settings", "Expect"} {
		r.Header.Del(name)
	}
	r.Header.Set("User-Agent", agent.ReplaceAllString(r.Header.Get("User-Agent"), "curl"))
	if encodings := r.Header.Get("Accept-Encoding"); encodings != "" {
		all := strings.Split(encodings, ", ")
		slices.Sort(all)
		r.Header.Set("Accept-Encoding", strings.Join(all, ", "))
	}
	uri := escapes.ReplaceAllStringFunc(r.RequestURI, strings.ToUpper)
	line := fmt.Sprintf("%s %s %s %s\n", r.Method, uri, r.Proto, r.Host)
	var header strings.Builder
	_ = r.Header.Write(&header)
	e.mu.Lock()
	defer e.mu.Unlock()
	e.received = append(e.received, line+strings.ReplaceAll(header.String(), "\r", "")+strconv.Quote(text))
	if r.URL.Path == "/moved" {
		http.Redirect(w, r, "/end", http.StatusFound)
	}
}

// take returns what was received since the last time.
func (e *echo) take() string {
	e.mu.Lock()
	defer e.mu.Unlock()
	all := e.names(false).Replace(strings.Join(e.received, "\n"))
	e.received = nil
	return all
}

// machine is a core.Env that implements only Now, with the real clock.
type machine struct {
	core.Env
	boot time.Time
}

func (m machine) Now() core.Instant { return core.Instant(time.Since(m.boot)) }

// sendJob sends the request of a job once.
func sendJob(ctx context.Context, file *File) error {
	job, err := jobfile.Parse("job.yaml", file.Text)
	if err != nil {
		return err
	}
	target, missing := job.Spec.Workflows[0].Target.FillValues(func(string) (string, bool) { return "", false })
	if missing != "" {
		return fmt.Errorf("no value for %s", missing)
	}
	request, err := loadhttp.NewRequest(target)
	if err != nil {
		return err
	}
	client, err := loadhttp.NewClient(ctx, machine{boot: time.Now()}, loadhttp.Config{})
	if err != nil {
		return err
	}
	defer client.Close()
	return client.Do(loadhttp.Call{Request: request}).Err
}

// TestAJobSendsWhatCurlSends reads testdata/curl.txt: commands, and below each what curl 7.88.1 sends. URL, TLS and
// HOST stand for the servers. CI compares with the installed curl, too.
func TestAJobSendsWhatCurlSends(t *testing.T) {
	recorded, err := filepath.Abs("testdata/curl.txt")
	require.NoError(t, err)
	text, err := os.ReadFile(recorded)
	require.NoError(t, err)
	withCurl := need.Write() || need.Of(false, true) // with -write, or above the test level quick
	if withCurl {
		need.Program(t, "curl")
	}
	t.Chdir(t.TempDir())
	for name, text := range map[string]string{
		"data.txt": "hello", "form.txt": "a=1\r\nb=2\n", "dollar.txt": "${a}", "two words.txt": "two words",
		"picture.png": "\x89PNG\r\n\x00\xff${a}", "headers.txt": "X-A: 1\r\nX-B: 2\n",
	} {
		require.NoError(t, os.WriteFile(name, []byte(text), 0o600))
	}
	for name, value := range map[string]string{
		"ID": "i-7", "TOKEN": "t0k", "SIZE": "", "HOME": "/ann", "no_proxy": "*",
	} {
		t.Setenv(name, value)
	}
	e := serveEcho(t)
	t.Setenv("SERVER", e.plain)
	var out strings.Builder
	for entry := range strings.SplitSeq(strings.TrimSpace(string(text)), "\n\n") {
		written, want, _ := strings.Cut(entry+"\n", "\n----\n")
		want = strings.TrimSpace(want)
		command := e.names(true).Replace(written)
		if withCurl {
			shell := exec.CommandContext(t.Context(), "bash", "-c", command)
			printed, _ := shell.CombinedOutput()
			now := e.take()
			require.NotEmpty(t, now, "%s\n%s", command, printed)
			if need.Write() {
				want = now
			}
			assert.Equal(t, now, want, "%s\nthis curl sends something else than the recorded one", written)
		}
		fmt.Fprintf(&out, "%s\n----\n%s\n\n", written, want)
		file, err := Curl(command, "", "")
		if assert.NoError(t, err, written) {
			t.Run("", func(t *testing.T) { // The variables of a command end with its subtest.
				setSecrets(t, file)
				err = sendJob(t.Context(), file)
			})
			assert.NoError(t, err, "%s\n%s", written, file.Text)
			assert.Equal(t, want, e.take(), "%s\n%s", written, file.Text)
		}
	}
	if need.Write() {
		require.NoError(t, os.WriteFile(recorded, []byte(out.String()), 0o600))
	}
}

// The converter must know each option in the help of the installed curl, and whether the option needs a value.
func TestEveryOptionOfCurlIsKnown(t *testing.T) {
	need.Linux(t) // macOS and Windows come with other releases of curl.
	help, err := exec.CommandContext(t.Context(), "curl", "--help", "all").Output()
	need.Installed(t, "curl", err == nil)
	line := regexp.MustCompile(`^ *(?:-(.), )? *--([^ ]+)( [<\[])?`)
	found := 0
	for text := range strings.Lines(string(help)) {
		match := line.FindStringSubmatch(text)
		if match == nil {
			continue
		}
		found++
		name := strings.TrimPrefix(match[2], "no-")
		o := options[name]
		require.NotNil(t, o, name)
		require.Equal(t, match[3] != "" && name != "help", o.needsValue, name)
		if match[1] != "" {
			require.Same(t, o, shorts[match[1][0]], name)
		}
	}
	require.Greater(t, found, 200)
}
