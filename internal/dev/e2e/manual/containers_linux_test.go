package manual_test

import (
	"bytes"
	"encoding/json"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/internal/search/gotest/run"
	"github.com/windtunnel/windtunnel/internal/search/gotest/search"
	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// containerModule is a copy of a module whose tests use Docker. windtunnel is the path of the command that searches it.
type containerModule struct{ folder, windtunnel string }

func (m containerModule) copyOf(t *testing.T, folder string) containerModule {
	m.folder = t.TempDir()
	require.NoError(t, os.CopyFS(m.folder, os.DirFS(folder)))
	return m
}

// run runs windtunnel in the module and requires the exit code. It returns standard output, and all output.
func (m containerModule) run(t *testing.T, code int, args ...string) (data []byte, all string) {
	t.Helper()
	command := exec.Command(m.windtunnel, verbose(args)...)
	var messages bytes.Buffer
	command.Dir, command.Stderr = m.folder, &messages
	data, _ = command.Output() // The exit code is checked.
	all = string(data) + messages.String()
	require.Equal(t, code, command.ProcessState.ExitCode(), all)
	return data, all
}

// verbose adds -v to the arguments of a search, so that the search prints all details.
func verbose(args []string) []string {
	if args[0] != "test" && args[0] != "races" {
		return args
	}
	return slices.Concat([]string{args[0], "-v"}, args[1:])
}

// search returns the reason for each test that is not searched, the file of each failure, and all output.
func (m containerModule) search(t *testing.T, code int, args ...string) (reasons, files map[string]string, all string) {
	t.Helper()
	data, all := m.run(t, code, append([]string{"test", "--json", "--seed=1", "--for=2h"}, args...)...)
	reasons, files = map[string]string{}, map[string]string{}
	for text := range bytes.Lines(data) {
		var line searchLine
		require.NoError(t, json.Unmarshal(text, &line))
		switch line.Type {
		case "test":
			reasons[line.Test] = line.Reason
		case "failure":
			files[line.Test] = line.File
		}
	}
	return reasons, files, all
}

func TestContainers(t *testing.T) {
	need.Full(t)
	need.Postgres(t)
	need.Redis(t)
	m := containerModule{windtunnel: windtunnelBinary(t)}
	example, own := m.copyOf(t, "examples/containers"), m.copyOf(t, "internal/dev/e2e/manual/testdata/containers")
	t.Run("the example", example.findsLostUpdate)
	t.Run("no real engine is contacted", example.sparesRealEngine)
	t.Run("the engine", func(t *testing.T) {
		reasons, _, printed := example.search(t, 0, "./engine", "--with=docker", "--seeds=1")
		require.Len(t, reasons, 16, printed)
		for test, reason := range reasons {
			assert.Empty(t, reason, test)
		}
	})
	t.Run("refusals", own.refuses)
	t.Run("missing flags", own.namesFlags)
	t.Run("faults", own.injectsFaults)
}

// findsLostUpdate is the example of docs/testing/databases.md.
func (m containerModule) findsLostUpdate(t *testing.T) {
	reasons, files, printed := m.search(t, 1, ".", "--with=docker", "--seeds=20", "--shrink=1h")
	require.Equal(t, map[string]string{"TestDeposit": "", "TestDepositLocked": ""}, reasons, printed)
	require.Len(t, files, 1, printed)
	_, report, _ := strings.Cut(printed, "--- FAIL")
	require.Contains(t, report, "anomaly: lost update")
	require.Contains(t, report, "UPDATE accounts SET balance = 110 WHERE name = 'ann'")
	require.NotRegexp(t, `testcontainers|moby|otel|net/http|Container`, report)
	require.LessOrEqual(t, strings.Count(printed, "the image postgres:17-alpine runs as"), 1)

	file := files["TestDeposit"]
	t.Run("one hash in 200 runs", func(t *testing.T) { m.repeats(t, file, 200) })
	t.Run("a kept file", func(t *testing.T) {
		kept, err := filepath.Abs("internal/dev/e2e/manual/testdata/containers/lost-update.json")
		require.NoError(t, err)
		_, printed := m.run(t, 1, "replay", kept)
		require.Contains(t, printed, "the balance is 110, want 120")
	})
}

// repeats runs the schedule of a failure file many times, two at once.
func (m containerModule) repeats(t *testing.T, path string, times int) {
	t.Chdir(m.folder)
	file, err := explore.ReadFile(path)
	require.NoError(t, err)
	config := search.Config{Out: io.Discard, Err: io.Discard, Warn: func(err error) { t.Log(err) }}
	engine := search.New(t.Context(), config)
	defer engine.Close()
	test, file, err := engine.BuildRecorded(file)
	require.NoError(t, err)
	hashes := make([]uint64, times)
	var runners sync.WaitGroup
	for first := range 2 {
		runners.Go(func() {
			for i := first; i < times; i += 2 {
				r, err := test.Run(t.Context(), run.Options{Chooser: choice.NewReplayer(file.Choices, nil)})
				assert.NoError(t, err)
				assert.NotNil(t, r.Failure)
				hashes[i] = r.Hash
			}
		})
	}
	runners.Wait()
	counts := map[uint64]int{}
	for _, hash := range hashes {
		counts[hash]++
	}
	require.Len(t, counts, 1)
}

// sparesRealEngine checks that a search never contacts a real Docker engine. It configures a listener of its own as the
// engine, in each way that testcontainers knows.
func (m containerModule) sparesRealEngine(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer listener.Close()
	host, home := "tcp://"+listener.Addr().String(), t.TempDir()
	properties := "tc.host=" + host + "\ndocker.host=" + host + "\n"
	require.NoError(t, os.WriteFile(filepath.Join(home, ".testcontainers.properties"), []byte(properties), 0o600))
	t.Setenv("DOCKER_HOST", host)
	flags := []string{".", "--run=Locked", "--seeds=1", "--with=docker", "--env=HOME=" + home}
	reasons, _, printed := m.search(t, 0, append(flags, "--env=TESTCONTAINERS_RYUK_DISABLED=false")...)
	require.Equal(t, map[string]string{"TestDepositLocked": ""}, reasons, printed)

	last, err := net.Dial("tcp", listener.Addr().String())
	require.NoError(t, err)
	defer last.Close()
	first, err := listener.Accept()
	require.NoError(t, err)
	defer first.Close()
	require.Equal(t, last.LocalAddr().String(), first.RemoteAddr().String(), "a test has connected before")
}

// requireReasons checks why each test was not searched. want has a part of each reason, or "" for a searched test.
func requireReasons(t *testing.T, want, reasons map[string]string, printed string) {
	t.Helper()
	require.Len(t, reasons, len(want), printed)
	for test, part := range want {
		if part == "" {
			assert.Empty(t, reasons[test], test)
		}
		assert.Contains(t, reasons[test], part, test)
	}
}

// refuses checks that a test is not searched if it asks for something that the simulated Docker does not support.
func (m containerModule) refuses(t *testing.T) {
	reasons, files, printed := m.search(t, 0, ".", "--with=redis,docker", "--run=Refused|Both", "--seeds=20")
	require.Empty(t, files, printed)
	requireReasons(t, map[string]string{
		"TestRefusedFails":     "the simulated Docker refuses the image mongo:8",
		"TestRefusedPasses":    "the simulated Docker refuses the image nats:2",
		"TestRefusedSkips":     "the simulated Docker refuses building an image from a Dockerfile",
		"TestRefusedPanics":    "the simulated Docker refuses the endpoint POST /volumes/create",
		"TestRefusedCommand":   "the simulated Docker refuses the command docker",
		"TestRefusedSometimes": "under some schedules, the simulated Docker refuses the image mongo",
		"TestBothRedis":        "",
	}, reasons, printed)
	require.Equal(t, 1, strings.Count(printed, "the image redis:5 runs as the installed "), printed)
}

// namesFlags checks that a search names the --with flag that a test needs.
func (m containerModule) namesFlags(t *testing.T) {
	t.Setenv("DOCKER_HOST", "")
	reasons, _, printed := m.search(t, 3, "./...", "--run=Refused[FS][ak]|Panics|Local|Count", "--seeds=1")
	const docker = "it looks for Docker: add --with docker"
	requireReasons(t, map[string]string{
		"TestRefusedFails": docker, "TestRefusedSkips": docker, "TestRefusedPanics": docker, "": docker,
		"TestLocalRedis": "add --with redis", "TestLocalPostgres": "add --with postgres://USER@localhost:5433/DATABASE",
	}, reasons, printed)
}

func (m containerModule) injectsFaults(t *testing.T) {
	reasons, files, printed := m.search(t, 1, "./...", "--with=docker", "--disturb=cuts,crashes,pauses,slow-links",
		"--run=Faults|Count", "--seeds=30", "--shrink=0")
	requireReasons(t, map[string]string{"TestFaultsSpareSetup": "", "TestCount": ""}, reasons, printed)
	require.Len(t, files, 1, printed)
	_, printed = m.run(t, 1, "replay", files["TestCount"])
	require.Contains(t, printed, "identical")
	m.run(t, 1, "verify", files["TestCount"])

	// A test that now starts an unsupported container cannot run, so verify must not call it fixed.
	main := filepath.Join(m.folder, "main", "main_test.go")
	source, err := os.ReadFile(main)
	require.NoError(t, err)
	refused := strings.Replace(string(source), "for range 20", `containers.Start("mongo")`+"\nfor range 0", 1)
	require.NoError(t, os.WriteFile(main, []byte(refused), 0o600))
	for command, code := range map[string]int{"replay": 3, "verify": 4} {
		_, printed = m.run(t, code, command, files["TestCount"])
		require.Contains(t, printed, "refuses the image mongo")
	}
}
