package nodes

import (
	"os/exec"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// While the host waits for a node, the watchdog measures how long the node's process is blocked in real time.
func TestTheSleepOfAnAwaitedNodeIsMeasured(t *testing.T) {
	need.Long(t)
	need.Program(t, "cat")
	blocked := exec.CommandContext(t.Context(), "cat")
	blocked.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	input, err := blocked.StdinPipe()
	require.NoError(t, err)
	require.NoError(t, blocked.Start())
	var w watchdog
	var p process
	p.osProcess.Store(blocked.Process)
	w.beginWait(&p)
	go w.measure(t.Context())
	require.Eventually(t, func() bool { return w.meter.Slept() > 0 }, time.Minute, 50*time.Millisecond)
	require.NoError(t, input.Close())
	require.NoError(t, blocked.Wait())
}
