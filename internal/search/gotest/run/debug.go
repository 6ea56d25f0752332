package run

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/search/clusterhost/nodes"
	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/explore"
)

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
	prepare := func(test *exec.Cmd) {
		test.Args = slices.Concat([]string{"dlv", "exec", test.Path}, flags, []string{"--"}, test.Args[1:])
		test.Path, test.Stdin, test.Stdout, test.Stderr = debugger, os.Stdin, os.Stdout, os.Stderr
	}
	return t.runInDebugger(ctx, choices, Options{prepare: prepare})
}

// DebugNode is Debug for a node of the test's cluster. Delve attaches to each process of that node before its first
// goroutine runs. flags are for `dlv attach`. A line on out says when a process waits.
func (t Test) DebugNode(
	ctx context.Context, choices explore.Choices, node string, flags []string, out io.Writer,
) error {
	debugger, err := FindDebugger()
	if err != nil {
		return err
	}
	t.NodePrograms = &nodes.Programs{
		Overlay: t.NodePrograms.Overlay, Folder: filepath.Join(t.NodePrograms.Folder, "debug"),
		Building: t.NodePrograms.Building, Flags: slices.Concat(t.NodePrograms.Flags, t.Package.DebugFlags()),
	}
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	starts := map[string]int{}
	attach := func(name string) func(int) {
		starts[name]++
		if name != node {
			return nil
		}
		start := starts[name]
		return func(pid int) {
			fmt.Fprintf(out, "\nnode %s waits at its start number %d: set breakpoints, then continue\n", node, start)
			dlv := exec.CommandContext(ctx, debugger, slices.Concat([]string{"attach", strconv.Itoa(pid)}, flags)...)
			dlv.Stdin, dlv.Stdout, dlv.Stderr = os.Stdin, os.Stdout, os.Stderr
			if err := dlv.Run(); err != nil {
				stop(fmt.Errorf("dlv attach to node %s: %w", node, err))
			}
		}
	}
	err = t.runInDebugger(ctx, choices, Options{debugger: attach})
	switch err := cmp.Or(context.Cause(ctx), err, t.NodePrograms.Err()); {
	case err != nil:
		return err
	case len(starts) == 0:
		return fmt.Errorf("%s has no cluster, and so no node %s: use --debug", t.Name, node)
	case starts[node] == 0:
		return fmt.Errorf("%s starts no Go program on node %s in this run, only on %s", t.Name, node,
			strings.Join(slices.Sorted(maps.Keys(starts)), ", "))
	}
	return nil
}

func (t Test) runInDebugger(ctx context.Context, choices explore.Choices, o Options) error {
	// A debugger starts only once, so first find out whether the run needs a private copy of the repository.
	t.Try(ctx, choices)
	t.Timeout, o.Chooser = maxDebug, choice.NewReplayer(choices, nil)
	_, err := t.Run(ctx, o)
	return err
}
