package searchcmd

import (
	"cmp"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/console"
	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/base/textfmt"
	"github.com/windtunnel/windtunnel/internal/gotest/search"
	"github.com/windtunnel/windtunnel/internal/races"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// replayOther replays the failure of a program of the user: that of an ordinary test, which `windtunnel test` has
// found, or that of a test with package simtest.
func (r *ReplayCommand) replayOther(c *console.Console, file explore.File) error {
	if _, _, ok := search.TestOf(file.Scenario); ok {
		return r.replayTest(c, file)
	}
	location, test := findSimtest(file.Scenario)
	if test == "" {
		return exitcode.With(exitcode.Usage, fmt.Errorf(
			"%s: this program has no scenario %q; `windtunnel scenarios` lists those it has", r.Failure, file.Scenario))
	}
	args := r.simtestArgs(cmp.Or(location, unknownPackage), test)
	command := "go"
	for _, arg := range args {
		command += " " + textfmt.ShellQuote(arg)
	}
	if location == "" {
		return exitcode.With(exitcode.Usage,
			fmt.Errorf("%s was recorded by a Go test, whose package is not below this "+
				"folder; replay it with\n  %s", r.Failure, command))
	}
	c.Printf("%s\n", command)
	goTest := exec.CommandContext(c.Ctx, "go", args...)
	goTest.Stdout, goTest.Stderr = c.Out, c.Err
	err := goTest.Run()
	var exited *exec.ExitError
	switch {
	case c.Ctx.Err() != nil:
		return exitcode.With(exitcode.Cancelled, nil)
	case errors.As(err, &exited):
		return exitcode.With(exitcode.Failed, nil)
	case err != nil:
		return exitcode.With(exitcode.NotStarted, err)
	}
	return nil
}

// replayTest replays a failure of an ordinary test, which may generate programs or start a cluster.
func (r *ReplayCommand) replayTest(c *console.Console, file explore.File) error {
	engine := search.New(c.Ctx, withOutput(search.Config{Suite: races.SuiteOf(file)}, c))
	defer engine.Close()
	test, file, err := engine.Recorded(file)
	if err != nil {
		return exitcode.With(exitcode.NotStarted, search.ErrorIn(r.Failure, err))
	}
	body := test.Scenario(c.Ctx).Body
	if r.point().IsSet() {
		return r.stopTest(c, file, body)
	}
	return r.replay(c, file, body)
}

// exactly returns the pattern for go test -run that matches only one test.
func exactly(test string) string {
	levels := strings.Split(test, "/")
	for i, name := range levels {
		levels[i] = "^" + regexp.QuoteMeta(name) + "$"
	}
	return strings.Join(levels, "/")
}

const unknownPackage = "PACKAGE"

// simtestArgs returns the arguments of the go command that replays a failure of a test with package simtest: only the
// test's own program has its code.
func (r *ReplayCommand) simtestArgs(location, test string) []string {
	absolute := func(path string) string { // a test runs in the folder of its package
		if full, err := filepath.Abs(path); err == nil {
			return full
		}
		return path
	}
	args := []string{"test", location, "-run", exactly(test), "-sim.replay=" + absolute(r.Failure)}
	if r.Until > 0 {
		args = append(args, fmt.Sprintf("-sim.until=%d", r.Until))
	}
	if r.Break != "" {
		args = append(args, "-sim.break="+r.Break)
	}
	if r.point().IsSet() {
		args = append(args, "-v") // a test that does not fail prints nothing otherwise
	}
	if r.Explain {
		args = append(args, "-sim.explain")
	}
	if r.Trace != "" {
		args = append(args, "-sim.trace="+absolute(r.Trace))
	}
	for _, export := range r.Export {
		format, path, _ := strings.Cut(export, "=")
		args = append(args, "-sim.export="+format+"="+absolute(path))
	}
	return args
}
