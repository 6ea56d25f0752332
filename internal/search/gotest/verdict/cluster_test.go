package verdict

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTheTimeoutOfAClusterShowsItsNodesAndNoCPURegisters(t *testing.T) {
	r := failing() // a run whose process has exited with a nonzero code
	r.TimedOut, r.Stuck, r.Output = true, "a is busy", []byte("rip    0x40ba6c\n")
	require.Equal(t, "a is busy", failureOf(r).Message)
}
