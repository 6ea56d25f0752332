package gotest

import (
	"bytes"
	"os/exec"
	"strings"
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
	var seeded bytes.Buffer
	program.Reporter{Out: &seeded}.Report(program.BeginsWord, program.Begun{
		Test: "TestQueue", Program: "Put;Close", Calls: "goroutine 1: Put(1)\ngoroutine 2: Close()\n",
	})
	seeded.WriteString(crashed)
	native := func(indentation string) string {
		output := "--- FAIL: TestQueue (0.01s)\n" + indentation + "queue_test.go:9: the process crashes\n"
		for line := range strings.Lines("goroutine 1: Put(1)\n" + crashed + "repeat it: " +
			program.RepeatCommand("TestQueue", "Put;Close") + "\n") {
			output += indentation + "    " + line
		}
		return output + "FAIL\n"
	}
	hung := "    queue_test.go:9: a call never returns\n        goroutine 1: Put(1) never returns\n" +
		"        repeat it: " + program.RepeatCommand("TestQueue", "Put") + "\nFAIL\n"

	in := Test{Package: Package{Module: "/a", library: "/go/src"}, Name: "TestQueue"}
	var causes []*explore.Failure
	for _, output := range []string{seeded.String(), native("    "), native("        ")} {
		f := in.failure(overlay.Result{Output: []byte(output)})
		require.Equal(t, "panic at queue.go:12", f.Key)
		require.Contains(t, f.Message, "goroutine 1: Put(1)\n")
		test, text, ok := program.Repeated(f.Message)
		require.True(t, ok)
		require.Equal(t, "TestQueue/Put;Close", test+"/"+text)
		causes = append(causes, f)
	}
	require.True(t, causes[0].Same(causes[1]), "plain go test has the same failure")
	require.True(t, causes[0].Same(causes[2]), "in a subtest, too")

	f := in.failure(overlay.Result{Output: []byte(hung)})
	require.Equal(t, "a call never returns in TestQueue", f.Key)
	require.Equal(t, Deadlock, KindOf(f, nil))
	require.Regexp(t, `^goroutine 1: Put\(1\) never returns\nrepeat it: `, f.Message)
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

// There may have been no time to reduce the program: then the file has the seed from which Check made it up.
func TestReplaysMakeUpThePrograms(t *testing.T) {
	var file explore.File
	require.Zero(t, Test{Name: "TestPool"}.ForReplay(file).work(7).Count)
	file.Failure.Message = "goroutine 1: Put(1) never returns\nrepeat it: " + program.RepeatCommand("TestPool", "Put")
	require.Equal(t, programsOfRun, Test{Name: "TestPool"}.ForReplay(file).work(7).Count)
}
