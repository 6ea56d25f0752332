package manual_test

import (
	"bufio"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// shop is the environment in which the commands of the manual run: a sample web shop as the target, a second target
// with TLS, and the address of a gate that is not started yet.
type shop struct {
	folder         string
	environment    []string
	target, secure string            // the addresses of the two targets; secure has TLS
	addresses      *strings.Replacer // replaces the manual's addresses with the test's addresses
}

// TestLoadTestsOfThePagesRun runs the recipes, and every job file of the other pages, as they are written. Only
// addresses and times are different: ports that are free, and a second instead of a minute.
func TestLoadTestsOfThePagesRun(t *testing.T) {
	need.RealTime(t)
	s := openShop(t)
	text, err := os.ReadFile("docs/load/recipes.md")
	require.NoError(t, err)
	cluster, err := os.ReadFile("docs/operating/cluster.md")
	require.NoError(t, err)
	played := 0
	for _, b := range codeBlocks(string(text) + string(cluster)) {
		kind, name, _ := strings.Cut(b.info, " ")
		switch {
		case kind != "sh":
			s.write(t, name, b.text)
		case name == "background":
			if strings.HasPrefix(b.text, "windtunnel gate") {
				s.newCluster(t)
			}
			for line := range strings.Lines(b.text) {
				s.start(t, strings.TrimSpace(line))
			}
		default:
			for line := range strings.Lines(b.text) {
				if variable, isExport := strings.CutPrefix(line, "export "); isExport {
					s.environment = append(s.environment, strings.TrimSpace(variable))
					continue
				}
				s.run(t, strings.TrimSpace(line))
				played++
			}
		}
	}
	require.NotZero(t, played)
	text, err = os.ReadFile("docs/load/jobs.md")
	require.NoError(t, err)
	jobs, inGo, found := strings.Cut(string(text), "\n## Workloads in Go\n")
	require.True(t, found)
	s.playGoWorkload(t, inGo)
	for i, b := range codeBlocks(jobs) {
		switch kind, name, _ := strings.Cut(b.info, " "); kind {
		case "csv":
			s.write(t, name, b.text)
		case "yaml":
			name = fmt.Sprintf("example-%d.yaml", i)
			s.write(t, name, b.text)
			s.run(t, "windtunnel run "+name)
		}
	}
}

// playGoWorkload runs the section "Workloads in Go" of the manual: it starts a cluster with that section's worker, and
// runs the section's job in it.
func (s *shop) playGoWorkload(t *testing.T, section string) {
	s.newCluster(t)
	for _, b := range codeBlocks(section) {
		switch b.info {
		case "yaml":
			s.write(t, "job.yaml", b.text)
		case "sh":
			for line := range strings.Lines(b.text) {
				line = strings.TrimSpace(line)
				if strings.HasPrefix(line, "windtunnel run") {
					s.run(t, line)
				} else {
					s.start(t, line)
				}
			}
		}
	}
}

func openShop(t *testing.T) *shop {
	need.Unix(t)
	s := &shop{folder: t.TempDir()}
	bin := filepath.Join(s.folder, "bin") + string(filepath.Separator)
	require.NoError(t, os.Mkdir(bin, 0o750))
	build := exec.Command("go", "build", "-o", bin, "./cmd/windtunnel", "./examples/checkout")
	out, err := build.CombinedOutput()
	require.NoError(t, err, "%s", out)
	s.environment = append(os.Environ(), "SHOP_TOKEN=t0",
		"PATH="+bin+string(os.PathListSeparator)+os.Getenv("PATH"))

	secure := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/old" {
			http.Redirect(w, r, "/", http.StatusFound)
		}
	}))
	secure.EnableHTTP2 = true
	secure.StartTLS()
	t.Cleanup(secure.Close)
	certificate := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: secure.Certificate().Raw})
	require.NoError(t, os.WriteFile(filepath.Join(s.folder, "ca.pem"), certificate, 0o600))

	s.addresses = strings.NewReplacer()
	target := s.start(t, "windtunnel target --shop --listen 127.0.0.1:0")
	s.target, s.secure = strings.TrimPrefix(target, "target listens on "), strings.TrimPrefix(secure.URL, "https://")
	s.newCluster(t)
	return s
}

// newCluster chooses the addresses of the cluster that the next commands start and use.
func (s *shop) newCluster(t *testing.T) {
	gate, manager := need.FreeAddress(), need.FreeAddress()
	s.addresses = strings.NewReplacer(
		"127.0.0.1:8080", s.target, "127.0.0.1:8443", s.secure, "127.0.0.1:7400", gate,
		"localhost:8080", strings.Replace(s.target, "127.0.0.1", "localhost", 1),
		"--web 8090", "--web 127.0.0.1:0",
		"windtunnel gate", "windtunnel gate --listen "+gate,
		"windtunnel manager", "windtunnel manager --listen "+manager+" --gate "+gate,
		"windtunnel worker", "windtunnel worker --manager "+manager,
		"go run ./examples/checkout", "checkout -manager "+manager,
		"--program ./examples/checkout", "--program "+filepath.Join(s.folder, "bin", "checkout"),
		"> +10%", "> +100000%", // two runs of one second may differ by more than 10 %
	)
}

// times matches the durations of load, which adapted shortens to one second.
var times = regexp.MustCompile(`((?:--for|duration:|/s:|\d:) ?)\d+[sm]\b`)

// adapted returns a command or a file with the addresses of the shop, and with short times.
func (s *shop) adapted(t *testing.T, text string) string {
	text = times.ReplaceAllString(s.addresses.Replace(text), "${1}1s")
	hasEnd := regexp.MustCompile(`--(for|stages|iterations) `).MatchString(text)
	if strings.HasPrefix(text, "windtunnel run http") && !hasEnd {
		text = strings.Replace(text, "run ", "run --for 1s ", 1) // 10 s otherwise
	}
	if strings.Contains(text, "--find-rate") {
		text = strings.Replace(text, "--for 1s", "--for 20s", 1) // the shortest search
	}
	text = regexp.MustCompile(`((?:--warm-up|warm_up:) )\d+s`).ReplaceAllString(text, "${1}250ms")
	for _, host := range regexp.MustCompile(`https?://([^/:\s'"}]+)`).FindAllStringSubmatch(text, -1) {
		require.Contains(t, []string{"127.0.0.1", "localhost"}, host[1], "load is sent to this machine only")
	}
	return text
}

func (s *shop) write(t *testing.T, name, text string) {
	require.NoError(t, os.WriteFile(filepath.Join(s.folder, name), []byte(s.adapted(t, text)), 0o600))
}

// run runs a command, which must succeed. On a busy machine, the load generator may be too slow for a verdict.
func (s *shop) run(t *testing.T, line string) {
	command := exec.CommandContext(t.Context(), "sh", "-c", s.adapted(t, line))
	command.Dir, command.Env = s.folder, s.environment
	out, err := command.CombinedOutput()
	const tooSlow = 6 // the exit code for a load generator that could not keep up
	if command.ProcessState == nil || command.ProcessState.ExitCode() != tooSlow {
		require.NoError(t, err, "$ %s\n%s", line, out)
	}
	if strings.Contains(line, "--find-rate") {
		require.Regexp(t, ` holds`, string(out), "$ %s", line)
	} else if strings.Contains(line, "--show-failures") {
		require.Contains(t, string(out), "the database is busy", "$ %s", line)
	} else if strings.HasPrefix(line, "windtunnel run") && !strings.Contains(line, "--once") {
		require.Regexp(t, `ok +\d+ \(100%\)`, string(out), "$ %s", line)
	}
	t.Logf("$ %s\n%s", line, out)
}

// start starts a command that serves until the end of the test, and returns the first line that it prints.
func (s *shop) start(t *testing.T, line string) string {
	command := exec.CommandContext(t.Context(), "sh", "-c", "exec "+s.adapted(t, line))
	command.Dir, command.Env = s.folder, s.environment
	out, err := command.StdoutPipe()
	require.NoError(t, err)
	command.Stderr = command.Stdout
	require.NoError(t, command.Start())
	t.Cleanup(func() {
		_ = command.Process.Kill()
		_ = command.Wait()
	})
	first, err := bufio.NewReader(out).ReadString('\n')
	require.NoError(t, err, "$ %s", line)
	return strings.TrimSpace(first)
}
