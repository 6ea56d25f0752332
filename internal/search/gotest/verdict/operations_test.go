package verdict

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/abi/program"
)

// An accepted hang of Pay must also explain a program that calls Pay only after its goroutines.
func TestOnlyASequentialHangHasTheOperationsOutsideTheGoroutines(t *testing.T) {
	hang := program.Finding{Kind: program.Hang, Program: "before:Add;Len;Empty;after:Pay"}
	require.Equal(t, []string{"Empty", "Len"}, partsOf(hang).Operations)
	hang.Text = "then: Pay() never returns\n" + program.AlsoSequential
	require.Equal(t, []string{"Add", "Empty", "Len", "Pay"}, partsOf(hang).Operations)
}
