package ops

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/abi/program"
)

// A call may panic while it holds a lock. Other calls then wait for the lock, and the run does not end.
func TestAPanicCountsInARunThatHasNotEnded(t *testing.T) {
	// The type under test, correct, is a counter and a pool without bugs.
	c := newChecker(t, func() *correct { return &correct{} }, []any{(*correct).Add})
	require.NoError(t, c.validate("", 0))
	p, err := program.Parse("Add;Add")
	require.NoError(t, err)
	s, ok := c.specificationOf(p) // s has the results of the sequential orders of p
	require.True(t, ok)
	o := outcome{end: undecided, results: []result{{State: panicked}, {State: running}}}
	require.Equal(t, program.Panics, s.judgeAndCount(o))
}
