package searchcmd

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/console"
	"github.com/windtunnel/windtunnel/internal/exitcode"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// replayOther replays the failure of a program of the user: that of an ordinary test, which `windtunnel test` has
// found, or that of a test with package simtest.
func (r *ReplayCommand) replayOther(c *console.Console, file explore.File) error {
	if _, _, ok := testOf(file.Scenario); ok {
		return r.replayTest(c, file)
	}
	if !strings.HasPrefix(file.Scenario, "Test") {
		return exitcode.With(exitcode.Usage, fmt.Errorf(
			"%s: this program has no scenario %q; `windtunnel scenarios` lists those it has", r.Failure, file.Scenario))
	}
	args := r.simtestArgs(file)
	command := "go"
	for _, arg := range args {
		command += " " + shellQuote(arg)
	}
	if args[1] == unknownPackage {
		return exitcode.With(exitcode.Usage,
			fmt.Errorf("%s was recorded by a Go test, whose package is not below this "+
				"folder; replay it with\n  %s", r.Failure, command))
	}
	c.Printf("%s\n", command)
	test := exec.CommandContext(c.Ctx, "go", args...)
	test.Stdout, test.Stderr = c.Out, c.Err
	err := test.Run()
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

// replayTest replays a failure of an ordinary test.
func (r *ReplayCommand) replayTest(c *console.Console, file explore.File) error {
	binaries, err := os.MkdirTemp("", "windtunnel-")
	if err != nil {
		return exitcode.With(exitcode.NotStarted, err)
	}
	defer os.RemoveAll(binaries)
	s := &testSearch{TestCommand: &TestCommand{Replay: r.Failure}, c: c}
	test, err := s.recorded(binaries, file)
	if err != nil {
		return err
	}
	body := test.Scenario(c.Ctx).Body
	if r.point().IsSet() {
		return r.stopTest(c, file, body)
	}
	pending, err := r.begin()
	if err != nil {
		return exitcode.With(exitcode.Usage, err)
	}
	return r.replay(c, file, body, pending)
}

const unknownPackage = "PACKAGE"

// simtestArgs returns the arguments of the go command that replays a failure of a test with package simtest: only the
// test's own program has its code.
func (r *ReplayCommand) simtestArgs(file explore.File) []string {
	absolute := func(path string) string { // a test runs in the folder of its package
		if full, err := filepath.Abs(path); err == nil {
			return full
		}
		return path
	}
	levels := strings.Split(file.Scenario, "/")
	location := cmp.Or(packageOf(levels[0]), unknownPackage)
	for i, name := range levels {
		levels[i] = "^" + regexp.QuoteMeta(name) + "$"
	}
	args := []string{"test", location, "-run", strings.Join(levels, "/"), "-sim.replay=" + absolute(r.Failure)}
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

// maxTestFiles bounds how many test files packageOf reads.
const maxTestFiles = 10_000

// packageOf looks for the package of a test below the working directory, as the go command names it. It returns an
// empty string if there is none.
func packageOf(test string) string {
	declaration := []byte("func " + test + "(")
	found, read := "", 0
	_ = filepath.WalkDir(".", func(path string, entry fs.DirEntry, unreadable error) error {
		name := entry.Name()
		switch {
		case unreadable != nil:
			return nil //nolint:nilerr // a folder that may not be read has no package that can be tested
		case entry.IsDir() && path != "." && (name[0] == '.' || name == "vendor" || name == "node_modules"):
			return fs.SkipDir
		case entry.IsDir() || !strings.HasSuffix(name, "_test.go"):
			return nil
		}
		if read++; read > maxTestFiles {
			return fs.SkipAll
		}
		text, err := os.ReadFile(path)
		if err == nil && bytes.Contains(text, declaration) {
			found = "./" + filepath.ToSlash(filepath.Dir(path))
			return fs.SkipAll
		}
		return nil
	})
	return strings.TrimSuffix(found, "/.")
}

// shellQuote quotes text for a POSIX shell, where that is necessary.
func shellQuote(text string) string {
	if !strings.ContainsFunc(text, func(r rune) bool {
		plain := 'a' <= r && r <= 'z' || 'A' <= r && r <= 'Z' || '0' <= r && r <= '9'
		return !plain && !strings.ContainsRune("/._-+=:@%,", r)
	}) {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}
