package gotest

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/clusterhost/nodes"
	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/overlay"
)

// Localhost has the servers of a With, ready for runs.
type Localhost struct {
	With
	local   *nodes.Local
	servers []nodes.LocalServer
}

// Prepare finds the servers and runs the setup command.
func (w With) Prepare(ctx context.Context) (*Localhost, error) {
	if err := w.Validate(); err != nil {
		return nil, err
	}
	servers, _ := w.servers() // they are valid
	setup := nodes.Setup{Command: w.Setup, Folder: w.Folder, Env: w.environ(os.Environ(), servers)}
	local, err := nodes.PrepareLocal(ctx, servers, setup)
	if err != nil {
		return nil, err
	}
	return &Localhost{w, local, servers}, nil
}

// String says which servers there are, in lines.
func (l *Localhost) String() string {
	var all []string
	for i, s := range l.servers {
		all = append(all, fmt.Sprintf("localhost:%d is a simulated %s\n", s.Port, l.local.Versions[i]))
	}
	if port := l.local.Occupied; port != 0 {
		all = append(all, fmt.Sprintf("a real program has port %d, too: tests may start no process, which could "+
			"reach it\n", port))
	}
	return strings.Join(all, "")
}

// Disturbed returns the same servers with other faults.
func (l *Localhost) Disturbed(faults []string) *Localhost {
	other := *l
	other.Disturb = faults
	return &other
}

// settings returns what the failure file of a test in a package says about its servers.
func (l *Localhost) settings(p Package) []explore.Setting {
	if l == nil {
		return nil
	}
	w := l.withoutPasswords()
	w.Folder = ""
	if relative, err := filepath.Rel(p.Folder, l.Folder); err == nil && w.Setup != "" && !p.cached {
		w.Folder = filepath.ToSlash(relative)
	}
	text, _ := json.Marshal(w) // it has only strings
	return []explore.Setting{{Name: withSetting, Value: string(text)}}
}

// withVariables returns a run whose process has the environment for the servers, if there are any.
func (l *Localhost) withVariables(run overlay.Run) overlay.Run {
	if l == nil {
		return run
	}
	prepare := run.Prepare
	run.Prepare = func(command *exec.Cmd) {
		command.Env = l.environ(command.Env, l.servers)
		if prepare != nil {
			prepare(command)
		}
	}
	return run
}

// startWith runs the test as a node whose localhost has the servers.
func (t Test) startWith(ctx context.Context, run overlay.Run, chooser choice.Chooser) (overlay.Result, error) {
	local := &nodes.LocalRun{Local: t.With.local}
	for _, name := range t.With.Disturb {
		local.Faults = append(local.Faults, faultKinds[name].String())
	}
	result, err := t.startNodes(ctx, t.With.withVariables(run), chooser, local)
	if t.local != nil {
		*t.local = localRun{*local, startsNodes(result)}
	}
	return result, err
}

// localRun is what a test has done with its localhost.
type localRun struct {
	nodes.LocalRun
	ownCluster bool // it has asked for a cluster, and has run again in that, without the servers
}

// Tests is Package.Tests. With servers, the binary lists its tests in a simulated run: its TestMain needs them, and
// must not find real ones.
func (t Test) Tests(ctx context.Context, pattern string) ([]string, error) {
	if t.With == nil {
		return t.Package.Tests(ctx, pattern)
	}
	selected := parseSelection(pattern)
	t.Args, t.Timeout, t.local = []string{"-test.list", selected.topLevel()}, maxReplay, &localRun{}
	r, err := t.startWith(ctx, t.runOf(0, choice.Schedule{}), choice.NewReplayer(nil, nil))
	output := strings.TrimSpace(string(r.Output))
	if len(r.Notes) > 0 {
		output = "it wanted from outside: " + strings.Join(r.Notes, ", ") + "\n" + output
	}
	switch {
	case err != nil:
		return nil, err
	case r.TimedOut:
		return nil, fmt.Errorf("its test binary does not list its tests within %v", t.Timeout)
	case !r.Passed:
		return nil, fmt.Errorf("its test binary ends before the first test:\n%s", clip(output, 20))
	case !t.local.RanMain:
		return nil, fmt.Errorf("%w: %s", ErrSkipsAll, cmp.Or(lastLines(output, 1), "it prints nothing"))
	}
	return selected.listed(output), nil
}

// ErrSkipsAll is the error for a package that looks like a success to go test, but has tested nothing.
var ErrSkipsAll = errors.New("its TestMain exits without running the tests")

// Baseline is Examine, also for a test with servers. That has nodes, but is an ordinary test: if it fails without any
// delay, go test reports that.
func (t Test) Baseline(ctx context.Context, limit time.Duration) Examined {
	t.local = &localRun{}
	e := t.Examine(ctx, limit)
	if t.With == nil || t.local.ownCluster {
		return e
	}
	e.Cluster, e.Skipped = len(t.With.Disturb) > 0, t.local.Skipped
	if e.Found != nil && !IsRace(e.Found.File) && !e.Found.Outcome.Failure.Invariant {
		f := e.Found.Outcome.Failure
		e.Problem = fmt.Sprintf("it fails when it runs alone, without any delay: %s: %s", f.Key, f.Message)
		e.Found = nil
	}
	return e
}
