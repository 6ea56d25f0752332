package verdict

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/abi/program"
)

// An accepted hang of Pay must explain a program that calls Pay only after its goroutines. An accepted hang of Add must
// not.
func TestACallOutsideTheGoroutinesCountsOnlyIfItHangs(t *testing.T) {
	hang := program.Finding{Kind: program.Hang, Program: "before:Add;Len;Empty;after:Pay"}
	require.Equal(t, []string{"Empty", "Len"}, partsOf(hang).Operations)
	hang.Causes = []string{"Pay"}
	require.Equal(t, []string{"Empty", "Len", "Pay"}, partsOf(hang).Operations)
}
