package nodes

import (
	"fmt"
	"os"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/abi/records"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
)

func TestExcusedExitsAndHandlerPanicsAreNamed(t *testing.T) {
	c, a, b := threeServers(nil)
	for n, signal := range map[*node]syscall.Signal{a: syscall.SIGHUP, b: syscall.SIGTERM} {
		_, err := c.controller.act(control.Request{Action: control.Signal, Node: n.Name, Signal: int(signal)})
		require.NoError(t, err)
		n.code = 1
		c.outcome.noteExcusedExit(n)
	}
	output, err := os.CreateTemp(t.TempDir(), "")
	require.NoError(t, err)
	defer output.Close()
	b.output = output
	fmt.Fprintln(output, "http: panic serving 10.0.0.1:1: boom")
	c.outcome.noteHandlerPanic(b)
	gaps := c.outcome.result(&overlay.Result{}).Records.All(records.Gap)
	require.Len(t, gaps, 2)
	require.Contains(t, gaps[0].Name, "the exit of a with code 1")
	require.Contains(t, gaps[1].Name, "HTTP handler in b")
}
