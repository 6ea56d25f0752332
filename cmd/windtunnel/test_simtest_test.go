//go:build linux

package main

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// simulatedModule returns a repository with a copy of testdata/simulated, in which each pair of texts is replaced.
func simulatedModule(t *testing.T, replaced ...string) repository {
	t.Helper()
	var files []string
	for _, name := range []string{"size.go", "size_test.go"} {
		text, err := os.ReadFile(filepath.Join("testdata", "simulated", name))
		require.NoError(t, err)
		files = append(files, name, strings.NewReplacer(replaced...).Replace(string(text)))
	}
	r := newSimulationRepository(t)
	r.commit("add tests", files...)
	return r
}

// expect runs the command, and checks its exit code and that its output matches each pattern.
func (r repository) expect(code int, args string, patterns ...string) string {
	r.t.Helper()
	got, out := r.run(strings.Fields(args)...)
	r.t.Logf("$ windtunnel %s\n%s", args, out)
	for _, pattern := range patterns {
		require.Regexp(r.t, pattern, out)
	}
	require.Equal(r.t, code, got)
	return out
}

func textOf(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	return string(text)
}

const searchSimulations = "test --no-plain --for 1h --seeds 60 --seed 1 "

func TestSimulationsAreSearchedBesideOrdinaryTests(t *testing.T) {
	need.Compiler(t)
	r, out := simulatedModule(t), t.TempDir()
	r.expect(exitcode.OK, searchSimulations+"--junit junit.xml --out "+out,
		`not covered: example.com/size.TestSuite/small: "a huge size" was never reached`, `never +a negative size`)
	for name := range strings.FieldsSeq("TestSize TestSuite/small TestSuite/large TestOrders TestInput TestPlain") {
		require.Contains(t, textOf(t, "junit.xml"), `name="`+name+`"`)
	}
	for _, never := range []string{"a huge size", "size/unused", "a negative size", "power cut"} {
		require.Contains(t, textOf(t, filepath.Join(out, "report.html")), never)
	}
	merged := t.TempDir()
	r.expect(exitcode.OK, "merge "+out+" --out "+merged)
	r.expect(exitcode.OK, searchSimulations+"--run TestSize --out "+merged, "an earlier night had this seed")
}

func TestTheFailureOfASimulationIsMergedReplayedAndAccepted(t *testing.T) {
	need.Nightly(t)
	r, shards := simulatedModule(t, "size != -7", "size != 7"), t.TempDir()
	for i := 1; i <= 2; i++ {
		flags := fmt.Sprintf("--run TestSize --shard %d/2 --out %s/%[1]d", i, shards)
		r.expect(exitcode.Failed, searchSimulations+flags, "its own seeds of 1 simulation",
			"--- FAIL: example.com/size.TestSize", "assert.Always is false in size.Store")
	}
	merged := filepath.Join(shards, "merged")
	r.expect(exitcode.Failed, fmt.Sprintf("merge %s/1 %[1]s/2 --out %s", shards, merged), "1 new")
	file := onlyFailure(t, merged)
	r.expect(exitcode.Failed, "replay --trace page.html "+file, "replayed: identical")
	require.FileExists(t, "page.html")
	r.expect(exitcode.OK, "replay --until 1 "+file, "step 1")
	r.expect(exitcode.Failed, "test --replay "+file, "replayed: identical")
	r.expect(exitcode.OK, "accept --reason harmless "+file, "accepted: TestSize")
	r.expect(exitcode.OK, searchSimulations+"--run TestSize", "--- ACCEPTED", "nothing new has failed")

	r.commit("rename it", "size_test.go", strings.Replace(textOf(t, "size_test.go"), "TestSize(", "TestStore(", 1))
	r.expect(exitcode.Failed, searchSimulations, "not replayed: testdata/failures/.*: no test has run TestSize")
}

func TestASimulationThatCrashesItsProcessFailsTheSearch(t *testing.T) {
	need.Compiler(t)
	r := simulatedModule(t, "// The test adds a statement here.", "if size == 7 {\nos.Exit(3)\n}")
	r.expect(exitcode.Failed, searchSimulations+"--run TestSize", "TestSize: its process has ended")
}

// The simulation writes to its package and connects to a server of this test, in the search and in each replay.
func TestASimulationReachesNeitherFilesNorServers(t *testing.T) {
	need.Compiler(t)
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer listener.Close()
	var connections atomic.Int32
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			connections.Add(1)
			conn.Close()
		}
	}()
	r := simulatedModule(t, "size != -7", "size != 7", `server = ""`, fmt.Sprintf("server = %q", listener.Addr()))
	r.expect(exitcode.Failed, searchSimulations+"--run TestSize", "assert.Always is false")
	file := onlyFailure(t, "testdata/failures")
	r.expect(exitcode.Failed, "replay "+file, "replayed: identical")
	r.expect(exitcode.Failed, "verify --no-race "+file, "still fails")
	require.NoFileExists(t, "written")
	require.Zero(t, connections.Load())
}

func TestSimulationsHaveCodeCoverageAndDataRaces(t *testing.T) {
	need.Full(t) // Each flag needs builds of its own.
	r := simulatedModule(t)
	r.expect(exitcode.OK, searchSimulations+"--run TestSize --coverprofile cover.out", `100.0%`)
	r.expect(exitcode.OK, searchSimulations+"--run TestShared")
	r.expect(exitcode.Failed, searchSimulations+"--run TestShared --race", "data race at size.go")
	r.expect(exitcode.Failed, "replay "+onlyFailure(t, "testdata/failures"), "data race at size.go")
}

func TestAChangeAnswersOnlyForItsOwnFailuresOfASimulation(t *testing.T) {
	need.Full(t)
	const flags, place = "--run=TestSize$ --seeds=60", "// The test adds a statement here."
	const old = "if size == 3 { r.Fatalf(\"too large\") }"
	r := simulatedModule(t, place, old)
	moved := "// A comment moves the lines.\n" + textOf(t, "size_test.go")
	require.Contains(t, r.searchChange(exitcode.OK, flags, "size_test.go", moved), "was there before: in")

	// The report shows both assertions of the function as one failure.
	second := strings.Replace(moved, old, old+"\nif size == 5 { r.Fatalf(\"odd\") }", 1)
	require.Contains(t, r.searchChange(exitcode.Failed, flags, "size_test.go", second), "it counts, because")

	r.commit("repair", "size_test.go", strings.Replace(moved, "size == 3", "size == 9", 1))
	require.Contains(t, r.searchChange(exitcode.Failed, flags, "size_test.go", moved), "edited its lines")
}
