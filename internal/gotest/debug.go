package gotest

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// DebugFlags returns the flags of go test with which a debugger shows all variables of the module. The standard library
// is not compiled again.
func (p Package) DebugFlags() []string {
	const off = "-N -l" // neither optimise nor inline
	if p.name == "" {
		return []string{"-gcflags=" + off}
	}
	return []string{"-gcflags=" + p.name + "/...=" + off, "-gcflags=" + off}
}

// maxDebug is how long a test may run in a debugger.
const maxDebug = 30 * 24 * time.Hour

// FindDebugger returns the path of Delve.
func FindDebugger() (string, error) {
	path, err := exec.LookPath("dlv")
	if err != nil {
		return "", errors.New("the debugger is not installed: go install github.com/go-delve/delve/cmd/dlv@latest")
	}
	return path, nil
}

// Debug runs the test with its choices in the debugger Delve, which has the terminal. flags are for `dlv exec`.
func (t Test) Debug(ctx context.Context, choices explore.Choices, flags []string) error {
	debugger, err := FindDebugger()
	if err != nil {
		return err
	}
	t.Timeout = maxDebug
	t.prepare = func(test *exec.Cmd) {
		test.Args = slices.Concat([]string{"dlv", "exec", test.Path}, flags, []string{"--"}, test.Args[1:])
		test.Path, test.Stdin, test.Stdout, test.Stderr = debugger, os.Stdin, os.Stdout, os.Stderr
	}
	chooser := choice.NewReplayer(choices, nil)
	schedule, _, _ := choice.ScheduleOf(chooser)
	_, err = t.run(ctx, chooser, schedule, false)
	return err
}
