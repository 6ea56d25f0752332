package explain

import (
	"net"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/process/sandbox"
	"github.com/windtunnel/windtunnel/internal/search/gotest/narrative"
	"github.com/windtunnel/windtunnel/internal/search/gotest/run"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// This test also serves as the test under test: it runs itself in a second process, which dials the server that the
// variable STAND_IN names.
func TestPlainRunsReachRealServersOnlyWithOutside(t *testing.T) {
	if address := os.Getenv("STAND_IN"); address != "" {
		_, err := net.Dial("tcp", address)
		require.NoError(t, err)
		return
	}
	if err := sandbox.Check(); err != nil {
		t.Skip(err)
	}
	standIn, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer standIn.Close()
	self, err := os.Executable()
	require.NoError(t, err)
	for _, outside := range []bool{false, true} {
		test := run.Test{Name: t.Name(), Outside: outside, Profile: run.Profile{Timeout: time.Minute}}
		// A plainBinary is a test binary that runs as ordinary Go. Outside allows it to connect to real servers.
		result := (&plainBinary{binary: self}).run(t.Context(), test, []string{"STAND_IN=" + standIn.Addr().String()})
		require.Equal(t, outside, result.Passed, result.Output)
	}

	// A connection that the simulation has refused is no reason to skip the confirmation by plain go test.
	refused := narrative.Narrative{Notes: []string{"refused tcp " + standIn.Addr().String()}}
	require.NoError(t, cannotConfirm(run.Test{}, refused, &explore.Failure{}))
}
