package main

import (
	"io"
	"maps"
	"net"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// plainModule is a module in the working directory, whose packages come from a file in testdata/plain. Each package has
// a failing form and a corrected form. The file marks their differences as «failing¦corrected».
type plainModule struct {
	t     *testing.T
	files map[string]string // by path, with both forms
	wants map[string]string // by package, a pattern for the output about its failing form
}

// newPlainModule enables the plain run, in which windtunnel test also runs ordinary go test. It writes the failing
// forms of the given packages, or of all packages.
func newPlainModule(t *testing.T, file string, packages ...string) plainModule {
	need.CC(t)
	text, err := os.ReadFile("testdata/plain/" + file)
	require.NoError(t, err)
	m := plainModule{t, map[string]string{"go.mod": "module example.com/m\n\ngo 1.25\n"}, map[string]string{}}
	for _, section := range strings.Split(string(text), "\n== ")[1:] {
		heading, source, _ := strings.Cut(section, "\n")
		name, want, isPackage := strings.Cut(heading, ": ")
		if top, _, _ := strings.Cut(name, "/"); packages != nil && !slices.Contains(packages, top) {
			continue
		}
		if isPackage {
			m.wants[name], name = want, name+"/a_test.go"
		}
		if strings.HasSuffix(name, ".go") {
			source = withImports(path.Base(path.Dir(name)), source)
		}
		m.files[name] = source + "\n"
	}
	t.Setenv("WINDTUNNEL_NO_PLAIN", "false")
	t.Setenv("MARK", filepath.Join(t.TempDir(), "mark"))
	workspace := t.TempDir()
	t.Setenv("WORKSPACE", workspace)
	t.Chdir(workspace)
	m.write("$1")
	return m
}

// withImports adds the package clause to a source, and imports what either of its forms uses.
func withImports(name, source string) string {
	constraint := regexp.MustCompile(`^//go:build .*\n\n`).FindString(source)
	head, uses := constraint+"package "+name+"\n", ""
	for imported := range strings.FieldsSeq("crypto/sha256.New flag.Parse fmt.Print log.Print net.Dial net/http.Get " +
		"net/http/httptest.NewServer os.Exit os/exec.Command path/filepath.Join runtime.GC runtime/pprof.Lookup " +
		"strconv.Itoa strings.Cut sync.OnceFunc sync/atomic.AddInt32 " +
		"syscall.Getpid testing.Short time.Now unsafe.Sizeof(0)") {
		importPath, _, _ := strings.Cut(imported, ".")
		if regexp.MustCompile(`\b` + path.Base(importPath) + `\.[A-Z]`).MatchString(source) {
			head, uses = head+`import "`+importPath+"\"\n", uses+"\nvar _ = "+path.Base(imported)
		}
	}
	return head + strings.TrimPrefix(source, constraint) + uses
}

// write writes the files in the failing form "$1", or in the corrected form "$2".
func (m plainModule) write(form string) {
	for name, text := range m.files {
		text = regexp.MustCompile(`«(.*?)¦(.*?)»`).ReplaceAllString(text, form)
		require.NoError(m.t, os.MkdirAll(filepath.Dir(name), 0o750))
		require.NoError(m.t, os.WriteFile(name, []byte(text), 0o600))
	}
}

// run runs windtunnel and checks its exit code. It starts a separate process, so that the network namespace is the same
// as for a user's command.
func (m plainModule) run(want int, args ...string) string {
	m.t.Helper()
	code, out := m.try(args...)
	require.Equal(m.t, want, code, out)
	return out
}

// try is run without the check of the exit code.
func (m plainModule) try(args ...string) (code int, out string) {
	c := command(m.t, args...)
	c.Dir = ""
	printed, _ := c.CombinedOutput() // The caller checks the exit code.
	m.t.Logf("windtunnel %v\n%s", args, printed)
	return c.ProcessState.ExitCode(), string(printed)
}

// plainSearch returns the arguments of a short search, which includes the plain run.
func plainSearch(more ...string) []string {
	return append([]string{"test", "--seed=1", "--seeds=3", "--for=1h", "--shrink=0"}, more...)
}

func TestNoPackageThatGoTestFailsPassesASearch(t *testing.T) {
	need.Full(t)
	if runtime.GOMAXPROCS(0) == 1 {
		t.Skip("some packages fail only with several cores")
	}
	m := newPlainModule(t, "packages.txt")
	require.Len(t, m.wants, 35)
	for _, name := range slices.Sorted(maps.Keys(m.wants)) {
		packages := "./" + name + "/..."
		assert.Error(t, exec.Command("go", "test", "-race", packages).Run(), "go test passes %s", name)
		code, out := m.try(plainSearch(packages)...)
		assert.Contains(t, []int{exitcode.Failed, exitcode.NotStarted}, code, name)
		assert.Regexp(t, m.wants[name], out)
	}
	m.write("$2")
	require.Contains(t, m.run(exitcode.OK, plainSearch("./...")...), "go test -race: 36 of 36 packages passed")
}

func TestThePlainRunHasThePackagesAndFlagsOfGoTest(t *testing.T) {
	need.Nightly(t)
	m := newPlainModule(t, "packages.txt", "onlyrace", "quiet")
	out := m.run(exitcode.Failed, plainSearch("./...")...)
	for _, want := range m.wants {
		require.Regexp(t, want, out)
	}
	require.Regexp(t, m.wants["onlyrace"], m.run(exitcode.Failed, plainSearch("./onlyrace")...))
	file := onlyFailure(t, "quiet/testdata/failures")
	require.Contains(t, m.run(exitcode.Failed, "verify", file), "still fails")
}

func TestAPlainRunThatHasNotPassedLeavesNoVerdict(t *testing.T) {
	m := newPlainModule(t, "packages.txt", "refusedwrite", "alternates")
	out := m.run(exitcode.NotStarted, plainSearch("./...")...)
	for _, want := range m.wants {
		require.Regexp(t, want, out)
	}
}

// listen starts a stand-in for a real server, whose address the tests find in the variable SERVER.
func listen(t *testing.T) net.Listener {
	server, err := net.Listen("tcp", need.FreeAddress()) // A test closes it, and needs the port to stay free.
	require.NoError(t, err)
	t.Cleanup(func() { server.Close() })
	t.Setenv("SERVER", server.Addr().String())
	return server
}

func TestARefusedConnectionIsNoPassUnlessGoTestIsRefusedToo(t *testing.T) {
	need.Nightly(t)
	m := newPlainModule(t, "harmless.txt", "skips", "standin")
	server := listen(t)
	for range 2 { // The first search must leave no pass in the cache.
		out := m.run(exitcode.NotStarted, plainSearch("./...")...)
		for _, want := range m.wants {
			require.Regexp(t, want, out)
		}
	}
	require.NoError(t, server.Close())
	require.Contains(t, m.run(exitcode.OK, plainSearch("./...")...), "2 of 2 packages passed")
}

func TestRealServicesAreOpenOnlyToThePlainRun(t *testing.T) {
	m := newPlainModule(t, "harmless.txt", "needsserver", "mainneedsserver")
	server := listen(t)
	out := m.run(exitcode.OK, plainSearch("./...", "--real-services")...)
	require.Contains(t, out, "go test -race: 2 of 2 packages passed")
	for _, want := range m.wants {
		require.Regexp(t, want, out)
	}
	require.NoFileExists(t, "needsserver/written")

	// The tests write their names, so the server learns who has reached it.
	last, err := net.Dial("tcp", server.Addr().String())
	require.NoError(t, err)
	require.NoError(t, last.Close())
	var callers []string
	for {
		conn, err := server.Accept()
		require.NoError(t, err)
		name, _ := io.ReadAll(conn)
		if len(name) == 0 {
			break
		}
		callers = append(callers, string(name))
	}
	require.ElementsMatch(t, []string{"TestMain", "TestStore", "TestStore"}, callers, "its write repeats TestStore")
}

func TestAFailureOnARealServiceIsVerifiedOnlyWithIt(t *testing.T) {
	need.Full(t)
	m := newPlainModule(t, "harmless.txt", "wrongwithserver")
	listen(t)
	require.Regexp(t, m.wants["wrongwithserver"], m.run(exitcode.Failed, plainSearch("./...", "--real-services")...))
	file := onlyFailure(t, "wrongwithserver/testdata/failures")
	require.Contains(t, m.run(exitcode.Incomplete, "verify", file), "--real-services")
	require.Contains(t, m.run(exitcode.Failed, "verify", file, "--real-services"), "still fails")
}

func TestTestsOnSimulatedServersGetTheRaceDetector(t *testing.T) {
	need.Redis(t)
	need.Full(t)
	m := newPlainModule(t, "harmless.txt", "withredis")
	out := m.run(exitcode.Failed, plainSearch("./...", "--with=redis")...)
	require.Regexp(t, m.wants["withredis"], out)
	require.Contains(t, out, "withredis.TestCached: data race")
	require.Contains(t, out, "withredis.TestLocal: data race")
	m.run(exitcode.OK, "accept", "--all", "--reason=known")
	m.run(exitcode.OK, plainSearch("./...", "--with=redis")...)
}

func TestTheProfileHasTheCoverageOfThePlainRun(t *testing.T) {
	m := newPlainModule(t, "harmless.txt", "covered")
	out := m.run(exitcode.OK, plainSearch("./...", "-covermode=atomic", "-coverprofile=c.out")...)
	require.Contains(t, out, "code coverage: 100.0% of 2 statements")
	require.Regexp(t, m.wants["covered"], out)
	profile, err := os.ReadFile("c.out")
	require.NoError(t, err)
	require.Regexp(t, `^mode: atomic\n\S+ 1 1\n\S+ 1 2\n$`, string(profile))
}

func TestAProvenLeakIsNamedAndStopsNoClock(t *testing.T) {
	m := newPlainModule(t, "harmless.txt", "leaks")
	out := m.run(exitcode.OK, plainSearch("./...", "--no-plain")...)
	require.Regexp(t, m.wants["leaks"], out)
	require.NotContains(t, out, "not searched:")
}

func TestAFailureThatNoProtectionCausesCounts(t *testing.T) {
	m := newPlainModule(t, "packages.txt", "besidesource")
	require.Regexp(t, m.wants["besidesource"], m.run(exitcode.Failed, plainSearch("./...")...))
	require.NoFileExists(t, "besidesource/received")
}

func TestFailuresOfThePlainRunAreReportedAndAccepted(t *testing.T) {
	sample, err := os.ReadFile("testdata/plain/run-v1.json")
	require.NoError(t, err)
	m := newPlainModule(t, "packages.txt", "counter", "exampleoutput", "always")
	out := m.run(exitcode.Failed, plainSearch("./...")...)
	for _, want := range m.wants {
		require.Regexp(t, want, out)
	}
	require.Equal(t, 3, strings.Count(out, "--- FAIL"))
	require.Regexp(t, `replay: windtunnel test --replay counter/\S+ --race\n`, out)
	require.Contains(t, out, "after your fix: windtunnel verify exampleoutput/testdata/failures/")

	m.run(exitcode.OK, "accept", "--all", "--reason=known")
	// A failure file that an earlier version has written must still count as accepted.
	require.NoError(t, os.WriteFile(onlyFailure(t, "exampleoutput/testdata/failures"), sample, 0o600))
	require.Contains(t, m.run(exitcode.OK, plainSearch("./...")...), "nothing new has failed; 3 accepted")
}

func TestThePlainRunHarmsNothingAndRaisesNoFalseAlarm(t *testing.T) {
	m := newPlainModule(t, "harmless.txt", "flaky", "writes")
	out := m.run(exitcode.OK, plainSearch("./...")...)
	require.Contains(t, out, "go test -race: 2 of 2 packages passed\n")
	for _, want := range m.wants {
		require.Regexp(t, want, out)
	}
	require.NoFileExists(t, "writes/golden")
}

func TestThePlainRunSaysWhatItCannotCheck(t *testing.T) {
	need.Full(t)
	m := newPlainModule(t, "harmless.txt", "dials", "interfaces", "reads")
	interfaces, err := net.Interfaces()
	require.NoError(t, err)
	t.Setenv("INTERFACES", strconv.Itoa(len(interfaces)))
	require.Contains(t, m.run(exitcode.OK, plainSearch("./interfaces")...), m.wants["interfaces"])
	listen(t)
	require.Regexp(t, m.wants["dials"], m.run(exitcode.NotStarted, plainSearch("./dials")...))
	require.NotContains(t, m.run(exitcode.OK, plainSearch("./dials", "--no-plain")...), "packages passed")
	t.Setenv("CGO_ENABLED", "0")
	out := m.run(exitcode.OK, plainSearch("./reads")...)
	require.Contains(t, out, "go test: 1 of 1 package passed")
	require.Regexp(t, `not checked: data races \(.*cgo`, out)
}

func TestAPlainRunIsCachedUntilAnInputChanges(t *testing.T) {
	need.Nightly(t)
	m := newPlainModule(t, "harmless.txt", "reads")
	earlier := time.Now().Add(-time.Hour)
	require.NoError(t, os.Chtimes("reads/input", earlier, earlier))
	require.NotContains(t, m.run(exitcode.OK, plainSearch("./...")...), "cached")
	require.Contains(t, m.run(exitcode.OK, plainSearch("./...")...), "(1 cached)")
	own, err := exec.Command("go", "test", "-race", "-fullpath", "./...").CombinedOutput()
	require.NoError(t, err)
	require.NotContains(t, string(own), "cached", "go test reuses no result of a search")
	require.NotContains(t, m.run(exitcode.OK, plainSearch("./...", "-count=1")...), "cached")
	m.write("$2")
	m.run(exitcode.Failed, plainSearch("./...")...)
}

func TestAChildThatKeepsTheOutputOpenFailsAsUnderGoTest(t *testing.T) {
	need.Full(t)
	m := newPlainModule(t, "harmless.txt", "child")
	require.Regexp(t, m.wants["child"], m.run(exitcode.Failed, plainSearch("./...", "-timeout=50s")...))
}

func TestFailuresOfThePlainRunAreMergedAndVerified(t *testing.T) {
	need.Full(t)
	m := newPlainModule(t, "packages.txt", "examplerace", "pollution", "afterwards")
	shards := []string{"shard1", "shard2"}
	for _, shard := range shards {
		m.run(exitcode.Failed, plainSearch("./...", "--shard="+shard[5:]+"/2", "--out="+shard)...)
	}
	out := m.run(exitcode.Failed, append([]string{"merge"}, shards...)...)
	files, err := filepath.Glob("merged/*-*.json")
	require.NoError(t, err)
	require.Len(t, files, 3)
	for _, file := range files {
		require.Regexp(t, `windtunnel (verify|test --replay) `+regexp.QuoteMeta(file), out)
		require.Contains(t, m.run(exitcode.Failed, "verify", file), "still fails")
	}
	m.write("$2")
	for _, file := range files {
		m.run(exitcode.OK, "verify", file, "--rarer=1")
	}
}
