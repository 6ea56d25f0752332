package gotest

import (
	"bytes"
	"os/exec"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/program"
	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/overlay"
)

const crashed = "panic: send on closed channel\n\ngoroutine 9 [running]:\n" +
	"example.com/a.(*Queue).Put.func1()\n\t/a/queue.go:12 +0x1\n"

func TestFailuresOfProgramsNameTheProgram(t *testing.T) {
	reported := func(word string, value any) string {
		var out bytes.Buffer
		program.Reporter{Out: &out}.Report(word, value)
		return out.String()
	}
	const calls = "goroutine 1: Put(1)\ngoroutine 2: Close()\n"
	seeded := reported(program.BeginsWord, program.Begun{Test: "TestQueue", Program: "Put;Close", Calls: calls})
	native := reported(program.FindingWord, program.Finding{
		Kind: program.Crash, Test: "TestQueue", Program: "Put;Close", Text: calls + crashed,
	})
	in := Test{Package: Package{Module: "/a", library: "/go/src"}, Name: "TestQueue"}
	for _, output := range []string{seeded + crashed, native} {
		f, details := in.failure(overlay.Result{Output: []byte(output)})
		require.Equal(t, "panic at queue.go:12", f.Key)
		require.Contains(t, f.Message, calls)
		require.Equal(t, "TestQueue/Put;Close", details.Program.Test+"/"+details.Program.Program)
	}

	f, _ := in.failure(overlay.Result{Output: []byte(reported(program.FindingWord, program.Finding{
		Kind: program.Hang, Test: "TestQueue", Program: "Put", Text: "goroutine 1: Put(1) never returns\n",
	}))})
	require.Equal(t, "a call never returns in TestQueue", f.Key)
	require.Equal(t, Deadlock, KindOf(f, nil))
	require.Equal(t, "goroutine 1: Put(1) never returns\nrepeat it: go test -run '^TestQueue$/Put'\n", f.Message)
}

func TestGoroutinesOfProgramsAreNoLeakOfTheTest(t *testing.T) {
	const report = "PASS\ngoleak: Errors on successful test run: found unexpected goroutines:\n[Goroutine 27 ...]\n"
	for _, programs := range []bool{false, true} {
		test := sample()
		test.Programs, test.Package.Folder = programs, t.TempDir()
		test.prepare = func(command *exec.Cmd) { // in place of a test binary whose TestMain looks for goroutines
			command.Path, command.Args = "/bin/sh", []string{"sh", "-c", `echo "$1"; exit 1`, "sh", report}
		}
		result, err := test.run(t.Context(), choice.NewReplayer(nil, nil), choice.Schedule{}, false)
		require.NoError(t, err)
		require.Equal(t, programs, result.Passed)
	}
}

func TestWorkFollowsFromTheNameOfATest(t *testing.T) {
	check := Test{Name: "TestPool", Programs: true}
	require.Equal(t, program.Work{Seeded: true, Seed: 7, Count: programsOfRun, Runs: runsOfProgram}, check.work(7))
	check.Name = "TestPool/full" // a subtest, or a program with one call: only Check knows
	require.Equal(t, programsOfRun, check.work(7).Count)
	check = check.plays("TestPool/a_(b)", []string{"Put;Put"})
	require.Equal(t, []string{"Put;Put"}, check.work(7).Programs)
	require.Equal(t, "TestPool/a_(b)", check.work(7).Test, "other subtests have other operations")
	require.Equal(t, `^TestPool$/a_\(b\)`, check.Pattern())
	require.Zero(t, Test{Name: "TestOther"}.work(7).Count)
}

// There may have been no time to reduce the program: then the file has the seed from which Check generated it.
func TestReplaysGenerateThePrograms(t *testing.T) {
	var check bytes.Buffer
	program.Reporter{Out: &check}.Report(program.CheckWord, "TestPool")
	for output, want := range map[string]int{"PASS": 0, check.String(): programsOfRun} {
		test := sample()
		test.Package.Folder = t.TempDir()
		test.prepare = func(command *exec.Cmd) { // in place of the test binary
			command.Path, command.Args = "/bin/sh", []string{"sh", "-c", `echo "$1"`, "sh", output}
		}
		require.Equal(t, want, test.ForReplay(t.Context(), explore.File{}).work(7).Count)
	}
}
