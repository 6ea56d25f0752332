package main

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/loadtest/audit"
	"github.com/windtunnel/windtunnel/internal/loadtest/results"
	"github.com/windtunnel/windtunnel/internal/loadtest/target"
	"github.com/windtunnel/windtunnel/internal/process/group"
	"github.com/windtunnel/windtunnel/internal/process/leftovers"
)

// asCommand is the environment variable that makes this test binary run as the windtunnel command, so that tests can
// start real processes without building the command.
const asCommand = "WINDTUNNEL_AS_COMMAND"

func TestMain(m *testing.M) {
	leftovers.RunGuardIfAsked()
	if os.Getenv(asCommand) != "" {
		main()
	}
	// By default, windtunnel test also runs plain go test. That needs another build of each package, so it is turned
	// off except in the tests of that feature.
	if err := errors.Join(raiseParallelism(), os.Setenv("WINDTUNNEL_NO_PLAIN", "true")); err != nil {
		panic(err)
	}
	os.Exit(m.Run())
}

// raiseParallelism lets at least 8 tests run in parallel, however few cores there are, unless -parallel says otherwise.
// The tests spend most of their time waiting for processes.
func raiseParallelism() error {
	flag.Parse()
	given := false
	flag.Visit(func(f *flag.Flag) { given = given || f.Name == "test.parallel" })
	if given {
		return nil
	}
	return flag.Set("test.parallel", strconv.Itoa(max(8, runtime.GOMAXPROCS(0))))
}

// command returns a windtunnel process that has not been started. It ends with the tests, even if they are killed.
func command(t *testing.T, args ...string) *exec.Cmd {
	t.Helper()
	self, err := os.Executable()
	require.NoError(t, err)
	c := exec.Command(self, args...)
	c.Env = append(slices.DeleteFunc(os.Environ(), func(variable string) bool {
		return strings.HasPrefix(variable, "OTEL_") // do not export to the developer's own collector
	}), asCommand+"=1")
	if os.Getenv("GORACE") == "" {
		// Otherwise the race detector sleeps for a second at each exit.
		c.Env = append(c.Env, "GORACE=atexit_sleep_ms=0")
	}
	c.Dir = t.TempDir()
	require.NoError(t, group.Guard(c))
	return c
}

// windtunnel runs the command to its end, and returns its exit code, standard output and standard error.
func windtunnel(t *testing.T, args ...string) (code int, out, problems string) {
	t.Helper()
	c := command(t, args...)
	var stdout, stderr bytes.Buffer
	c.Stdout, c.Stderr = &stdout, &stderr
	err := c.Run()
	if c.ProcessState == nil {
		require.NoError(t, err)
	}
	return c.ProcessState.ExitCode(), stdout.String(), stderr.String()
}

// node is a process that runs until it is stopped.
type node struct {
	*exec.Cmd
	stderrText *bytes.Buffer // its standard error
	firstLine  string        // the first line that it has printed
	lines      *bufio.Reader
	address    string // where it listens, if its first line says so
}

var listensOn = regexp.MustCompile(`listens on (\S+?),? `)

// start starts a node and returns when it has printed its first line. The node is stopped with the test.
func start(t *testing.T, args ...string) *node {
	t.Helper()
	for tries := 1; ; tries++ {
		n := &node{Cmd: command(t, args...), stderrText: &bytes.Buffer{}}
		// On Windows, a process that is killed while it starts a child leaves the child suspended, with the pipe open.
		n.Stderr, n.WaitDelay = n.stderrText, time.Minute
		stdout, err := n.StdoutPipe()
		require.NoError(t, err)
		require.NoError(t, n.Start())
		t.Cleanup(func() { _ = n.stop() })
		n.lines = bufio.NewReader(stdout)
		if n.firstLine, err = n.lines.ReadString('\n'); err == nil {
			if found := listensOn.FindStringSubmatch(strings.TrimSpace(n.firstLine) + " "); found != nil {
				n.address = found[1]
			}
			return n
		}
		_ = n.stop()
		require.True(t, isPortTaken(n.stderrText.String(), tries), "%v said %q: %v", args, n.stderrText, err)
	}
}

// isPortTaken reports whether a restarted node should try again, because another process has taken its port while it
// was down. If so, it first waits for a moment.
func isPortTaken(output string, tries int) bool {
	if tries > 600 || !strings.Contains(output, "in use") {
		return false
	}
	time.Sleep(100 * time.Millisecond)
	return true
}

// withTestTimings adds flags that speed up heartbeats and shutdown. It stays patient with slow nodes: it does not
// shorten the timeouts, so that no process is declared dead because the machine is busy.
func withTestTimings(args ...string) []string {
	// A stopping worker waits for half of --stop-within.
	return append(args, "--heartbeat", "250ms", "--stop-within", "8s")
}

// awaitMatch waits for a line that matches a regular expression, and returns the text of the expression's group.
func (n *node) awaitMatch(t *testing.T, expression string) string {
	t.Helper()
	for {
		line, err := n.lines.ReadString('\n')
		require.NoError(t, err, "%q", n.stderrText)
		if found := regexp.MustCompile(expression).FindStringSubmatch(line); found != nil {
			return found[1]
		}
	}
}

// kill ends the process as a crash would.
func (n *node) kill(t *testing.T) {
	t.Helper()
	require.NoError(t, n.Process.Kill())
	_ = n.Wait()
}

// stop asks the process to end, unless it has ended already, and returns its exit code.
func (n *node) stop() int {
	if n.ProcessState != nil {
		return n.ProcessState.ExitCode()
	}
	if n.Process.Signal(syscall.SIGTERM) != nil { // Windows has no such signal.
		_ = n.Process.Kill()
	}
	_ = n.Wait()
	return n.ProcessState.ExitCode()
}

// readTargetReport reads the report in which the target server of a load test says what it has received.
func readTargetReport(t *testing.T, path string) target.Report {
	t.Helper()
	data, err := os.ReadFile(path)
	require.NoError(t, err)
	var report target.Report
	require.NoError(t, json.Unmarshal(data, &report))
	return report
}

// readResults reads results.json, and fails the test if the file does not match the schema.
func readResults(t *testing.T, path string) *results.Document {
	t.Helper()
	data, err := os.ReadFile(path)
	require.NoError(t, err)
	schema, err := audit.ReadSchema("../../docs/results.schema.json")
	require.NoError(t, err)
	r, err := schema.Parse(data)
	require.NoError(t, err)
	return r
}

// jobFile writes a job file and returns its path.
func jobFile(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "job.yaml")
	require.NoError(t, os.WriteFile(path, []byte(text), 0o644))
	return path
}
