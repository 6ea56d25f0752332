package main

import (
	"bytes"
	"io"
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/console"
	"github.com/windtunnel/windtunnel/internal/base/exitcode"
)

// panicking is a writer that panics, like a bug anywhere in a command.
type panicking struct{ io.Writer }

func (panicking) Write([]byte) (int, error) { panic("a mistake") }

func TestAPanicPrintsItsStackAndHasAnExitCodeOfItsOwn(t *testing.T) {
	var problems bytes.Buffer
	c := &console.Console{Ctx: t.Context(), StopNow: t.Context(), Out: panicking{}, Err: &problems}
	require.Equal(t, exitcode.Crashed, execute(c, []string{"scenarios"}))
	require.Contains(t, problems.String(), "internal error: a mistake")
	require.Contains(t, problems.String(), "main_test.go", "the stack begins where it panicked")
	require.Equal(t, exitcode.Crashed, exitCodeOf(func() int {
		runtime.Goexit()
		return exitcode.OK
	}), "a command whose goroutine exits, as in a crash of its node, counts as crashed")
}

func TestHelpAndVersionSucceed(t *testing.T) {
	for _, args := range [][]string{{"--help"}, {"run", "--help"}, {"--version"}, {"version"}} {
		var out bytes.Buffer
		c := &console.Console{Ctx: t.Context(), StopNow: t.Context(), Out: &out, Err: &out}
		require.Equal(t, exitcode.OK, execute(c, args), args)
		require.Contains(t, out.String(), "windtunnel")
	}
}

func TestHelpNamesValuesAndNotTheirGoTypes(t *testing.T) {
	for command := range flagsByCommand(t) {
		var out bytes.Buffer
		c := &console.Console{Ctx: t.Context(), StopNow: t.Context(), Out: &out, Err: &out}
		require.Equal(t, exitcode.OK, execute(c, []string{command, "--help"}), command)
		require.NotRegexp(t, `=(U?INT|FLOAT|STRING)\b`, out.String(), "%s: give the flag a placeholder", command)
	}
}

func TestHelpListsTheFrameworkFirst(t *testing.T) {
	var out bytes.Buffer
	c := &console.Console{Ctx: t.Context(), StopNow: t.Context(), Out: &out, Err: &out}
	require.Equal(t, exitcode.OK, execute(c, []string{"--help"}))
	require.Regexp(t, `(?s)deterministic simulation.*\nTesting your Go code:\n  test .*`+
		`\nOnly for windtunnel's own scenarios:\n  demo .*\n  sim .*\n  doctor .*\n  scenarios [^\n]*\n`+
		`\nLoad testing:\n.*\nRunning the load tester on several machines:\n.*\nOther:\n`, out.String())
	require.NotContains(t, out.String(), "\nCommands:", "a command without a group")
}

func TestDemoRefusesWhatItCannotRun(t *testing.T) {
	t.Chdir(t.TempDir())
	// The demo has no fault F10. The fault f4 exists, but its demo cannot start in an empty folder.
	for fault, want := range map[string]int{"F10": exitcode.Usage, "f4": exitcode.NotStarted} {
		c := &console.Console{Ctx: t.Context(), StopNow: t.Context(), Out: io.Discard, Err: io.Discard}
		require.Equal(t, want, execute(c, []string{"demo", fault}), fault)
	}
}
