package manual_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// bank is a copy of testdata/integration, whose tests expect PostgreSQL and Redis on localhost. Its fields are the
// folder of the copy, the TMPDIR of its commands, and the path of the windtunnel binary.
type bank struct{ folder, temporary, windtunnel string }

var bankFlags = []string{
	"--with=postgres://teller:hunter2@localhost/bank", "--with=redis", "--setup=sh setup.sh",
	"--env=BANK_URL=postgres://teller:any@localhost/bank", "--env=BANK_TOKEN", "--seed=1", "--for=2h", "--parallel=1",
}

func copyBank(t *testing.T) bank {
	b := bank{t.TempDir(), t.TempDir(), windtunnelBinary(t)}
	require.NoError(t, os.CopyFS(b.folder, os.DirFS("internal/dev/e2e/manual/testdata/integration")))
	return b
}

func (b bank) command(args ...string) *exec.Cmd {
	command := exec.Command(b.windtunnel, verbose(args)...)
	command.Dir = b.folder
	command.Env = append(os.Environ(), "BANK_TOKEN=hunter2", "PGHOSTADDR=127.0.0.9", "TMPDIR="+b.temporary)
	return command
}

// run runs windtunnel, which must exit with code and must not print the password. It returns standard output, and all
// output.
func (b bank) run(t *testing.T, code int, args ...string) (data []byte, all string) {
	t.Helper()
	command := b.command(args...)
	var messages bytes.Buffer
	command.Stderr = &messages
	data, _ = command.Output() // the exit code is checked
	all = string(data) + messages.String()
	require.Equal(t, code, command.ProcessState.ExitCode(), all)
	require.NotContains(t, all, "hunter2")
	return data, all
}

func (b bank) read(t *testing.T, name string) string {
	text, err := os.ReadFile(filepath.Join(b.folder, name))
	require.NoError(t, err)
	return string(text)
}

func TestIntegrationTestsRunWithSimulatedServers(t *testing.T) {
	need.Postgres(t)
	need.Redis(t)
	b := copyBank(t)
	t.Run("a lost update is found and replayed", b.findsLostUpdate)
	t.Run("faults need a flag", func(t *testing.T) {
		_, printed := b.run(t, 1, slices.Concat([]string{"test", "--run=TestLocked", "--seeds=8", "--shrink=0",
			"--disturb=cuts", "--out=faults"}, bankFlags)...)
		require.Contains(t, printed, "what goes wrong on its machines")
		require.Contains(t, printed, "--disturb=cuts")
	})
	t.Run("a real server is not reached", b.sparesRealServer)
	t.Run("a setup command fails", func(t *testing.T) {
		_, printed := b.run(t, 3, "test", "--with=postgres", "--setup=psql -c 'SELECT missing'")
		require.Contains(t, printed, "the setup command has failed with exit code 1")
		require.Contains(t, printed, `column "missing" does not exist`)
	})
}

func (b bank) findsLostUpdate(t *testing.T) {
	data, printed := b.run(t, 1, slices.Concat([]string{
		"test", ".", "./absent", "--json", "--junit=junit.xml", "--cover", "--seeds=20", "--shrink=1h",
	}, bankFlags)...)
	var outcomes []string
	var file string
	for text := range bytes.Lines(data) {
		var line struct {
			Type, Test, Kind, File, Reason string
			Runs                           int
			Subtests                       json.RawMessage `json:"skipped_subtests"`
			Statements                     struct{ Anomaly string }
		}
		require.NoError(t, json.Unmarshal(text, &line))
		outcome := fmt.Sprint(line.Type, " ", line.Test, " ", line.Runs, " ", line.Reason, string(line.Subtests))
		if line.Type == "failure" {
			file, outcome = line.File, fmt.Sprint(line.Test, ": ", line.Kind, ": ", line.Statements.Anomaly)
		}
		outcomes = append(outcomes, strings.TrimSpace(outcome))
	}
	require.ElementsMatch(t, []string{
		"test  0 skipped: its TestMain exits without running the tests: ABSENT_URL is not set",
		"test TestMySQL 0 skipped: bank_test.go:61: MYSQL_URL is not set",
		`test TestAddresses 20 [{"test":"TestAddresses/TLS","reason":"bank_test.go:85: there is no certificate"}]`,
		"test TestLocked 20", "test TestUnlocked 20", "TestUnlocked: wrong result: lost update", "end  60 1",
	}, outcomes, printed)
	require.Contains(t, printed, "2 tests and 1 subtest are skipped:\n")
	require.Contains(t, printed, "SELECT balance FROM accounts WHERE name = 'ann'")
	require.Regexp(t, `code coverage: [1-9]`, printed)
	require.Equal(t, 3, strings.Count(b.read(t, "junit.xml"), "<skipped"))
	require.Equal(t, "ran\n", b.read(t, "setups.txt"))

	kept := b.read(t, filepath.Join("testdata", "failures", filepath.Base(file)))
	require.Contains(t, kept, `"server postgres": "PostgreSQL `)
	require.NotContains(t, kept, "hunter2")
	elsewhere := b
	elsewhere.folder = filepath.Join(b.folder, "absent")
	require.Regexp(t, `replay: windtunnel test --replay .* --setup='sh setup.sh'`, printed)
	_, printed = elsewhere.run(t, 3, "replay", file)
	require.Regexp(t, `windtunnel test --replay \S+\.json .*--setup='sh setup.sh'`, printed)
	require.Equal(t, "ran\n", b.read(t, "setups.txt"), "replay must not run the file's setup command")
	_, printed = elsewhere.run(t, 1, append([]string{"test", "--replay", file}, bankFlags...)...)
	require.Contains(t, printed, "identical")
}

// sparesRealServer gives the simulated Redis the port of a real listener, which the search must never contact.
func (b bank) sparesRealServer(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer listener.Close()
	address := listener.Addr().String()
	_, printed := b.run(t, 3, "test", "./child", "--with=redis://"+address, "--env=REDIS_ADDRESS="+address,
		"--seed=1", "--seeds=1", "--for=2h")
	require.Contains(t, printed, "TestChild wanted from outside: refused to start /bin/sh")
	require.Contains(t, printed, "1 of 1 tests repeat exactly; not compared: 1 failing")
	require.Contains(t, printed, "use --skip")

	// If the search has never connected, this connection is the first that the listener accepts.
	last, err := net.Dial("tcp", address)
	require.NoError(t, err)
	defer last.Close()
	first, err := listener.Accept()
	require.NoError(t, err)
	defer first.Close()
	require.Equal(t, last.LocalAddr().String(), first.RemoteAddr().String(), "a test has connected before")
}
