package ops

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/abi/program"
	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// A program is a generated set of calls of the type under test. Even a search of 1 ns must run one.
func TestExpiredSearchStillRunsOneProgram(t *testing.T) {
	need.FineClock(t)
	// The type under test, correct, is a counter and pool without bugs.
	c := newChecker(t, func() *correct { return &correct{} }, []any{(*correct).Add})
	require.NoError(t, c.validate("", 0))
	if _, assigned := program.AssignedWork(); assigned {
		_, _, _ = c.search(t.Context()) // In a child process, search ends the test.
	}
	_, total, _, err := c.searchFor(t.Context(), program.Work{Runs: nativeRuns, For: 1})
	require.NoError(t, err)
	require.Positive(t, total.Runs)
}

func TestContextArgumentsAreGeneratedEvenIfTheTypeIsAContext(t *testing.T) {
	type worker struct{ context.Context }
	c := newChecker(t, func() *worker { return nil }, []any{func(context.Context, *worker) {}, context.Context.Err})
	require.NoError(t, c.validate("", 0))
	require.False(t, c.isSubject(c.operations[0], contextType))
	require.True(t, c.isSubject(c.operations[0], c.subject))
	require.True(t, c.isSubject(c.operations[1], contextType), "the context is the receiver of Err")
}
