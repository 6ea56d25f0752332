package ops

import (
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/abi/program"
)

// A role says which calls of a generated program a goroutine makes: the calls before the concurrent ones (First), after
// them (Then), or one list of concurrent calls (RoleOf). startAs starts the goroutine in a function that is named after
// the role, so that a stack trace shows the role.
func TestGoroutinesHaveTheNamesOfTheirRoles(t *testing.T) {
	p, err := program.Parse("A;B;C")
	require.NoError(t, err)
	crowd, err := program.Parse("4@A") // four goroutines that all call A
	require.NoError(t, err)
	for _, role := range []program.Role{
		program.First, program.Then, p.RoleOf(0), p.RoleOf(1), p.RoleOf(2), crowd.RoleOf(3),
	} {
		running := make(chan string)
		startAs(role, func() {
			pc := make([]uintptr, 10)
			frames := runtime.CallersFrames(pc[:runtime.Callers(1, pc)])
			function := ""
			for frame, more := frames.Next(); more; frame, more = frames.Next() {
				function = frame.Function // the last frame before runtime.goexit
			}
			running <- function
		})
		function := <-running
		require.Contains(t, function, "/sim/ops.", "released commands recognize library frames by this path")
		require.Equal(t, role, program.RoleIn(function), function)
	}
	require.Empty(t, program.RoleIn("example.com/a.work"))
}

// Under plain go test, the runtime sends no records of the run to the parent process. To the library, that looks like a
// windtunnel command that is too old to support records.
func TestACommandWithoutRecordsIsRefused(t *testing.T) {
	_, _, err := (&checker{t: t}).searchSeeded(program.Work{Seeded: true})
	require.ErrorContains(t, err, "predates the library")
}
