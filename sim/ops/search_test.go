package ops

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/abi/program"
)

func TestASearchWhoseTimeIsOverStillRunsAProgram(t *testing.T) {
	c := newChecker(t, func() *correct { return &correct{} }, []any{(*correct).Add})
	require.NoError(t, c.validate("", 0))
	if _, assigned := program.AssignedWork(); assigned {
		_, _, _ = c.search(t.Context()) // It ends the test.
	}
	_, total, _, err := c.searchFor(t.Context(), program.Work{Runs: nativeRuns, For: 1})
	require.NoError(t, err)
	require.Positive(t, total.Runs)
}
