package sandbox

import (
	"context"
	"io"
	"os"
	"os/exec"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/internal/process/group"
)

// Test is a process of a test binary as go test starts it, without the seeded scheduler.
type Test struct {
	Binary, Folder string
	Args           []string
	Env            []string      // added to the environment of this process
	Output         io.Writer     // gets the standard output and error
	Timeout        time.Duration // after which the process is killed; 0: never
	Outside        bool          // It runs without a sandbox.

	Prepare func(*exec.Cmd)   // may change the command; may be nil
	Started func(*os.Process) // may be nil
}

// Ended is how the process of a Test has ended.
type Ended struct {
	State    *os.ProcessState // nil if it has not started
	TimedOut bool
}

// Run runs the process with a TMPDIR of its own. It then removes that, and kills the processes that are left. The error
// is nil only if the test has passed.
func (t Test) Run(ctx context.Context) (Ended, error) {
	folder, err := group.RunFolder()
	if err != nil {
		return Ended{}, err
	}
	defer os.RemoveAll(folder)
	limited := ctx
	if t.Timeout > 0 {
		var cancel context.CancelFunc
		limited, cancel = context.WithTimeout(ctx, t.Timeout)
		defer cancel()
	}
	command := exec.CommandContext(limited, t.Binary, t.Args...)
	command.Dir, command.Stdout, command.Stderr = t.Folder, t.Output, t.Output
	command.Env = slices.Concat(command.Environ(), t.Env, group.TempVariables(folder)) // with PWD
	// A child process may keep the output open.
	command.WaitDelay = time.Second
	if t.Prepare != nil {
		t.Prepare(command)
	}
	defer group.KillMarked(command, "TMPDIR="+folder)
	err = run(command, t.Outside, t.Started)
	timedOut := err != nil && limited.Err() != nil && ctx.Err() == nil
	return Ended{State: command.ProcessState, TimedOut: timedOut}, err
}
