package explain

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/mod/modfile"

	"github.com/windtunnel/windtunnel/internal/abi/program"
	"github.com/windtunnel/windtunnel/internal/base/gotool"
	"github.com/windtunnel/windtunnel/internal/process/group"
	"github.com/windtunnel/windtunnel/internal/process/sandbox"
	"github.com/windtunnel/windtunnel/internal/search/gotest"
	"github.com/windtunnel/windtunnel/internal/search/gotest/run"
	"github.com/windtunnel/windtunnel/internal/search/gotest/sourcetree"
	"github.com/windtunnel/windtunnel/internal/search/gotest/verdict"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
	"github.com/windtunnel/windtunnel/internal/simlib/findings"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// plainBinary is a test binary without the seeded scheduler, into whose source sleeps have been inserted.
type plainBinary struct {
	binary string
	// copies maps the folder of each changed copy of a module to the folder of the original.
	copies map[string]string
	// failureLine is the line of the standard library that reports the failure, if there is one. The first element is
	// its position without the overlay, and the second its position with the overlay.
	failureLine [2]string
	// reportsLeaks says that the binary has an added test that reports leaked goroutines; see leakFile.
	reportsLeaks bool
	// reportsHangs says that a run prints its goroutines before it is stopped.
	reportsHangs bool
	// endsRun, if it is set, ends a run by returning true for its output. It is for a test that fails and then hangs.
	endsRun func(output []byte) bool
	// refused is the error of a run for which sourcetree.IsInconclusive is true, for example because a write or a
	// connection was refused. Such a run says nothing about the failure.
	refused error
}

// watchedOutput collects the output of a process, and calls stop when until is true for it.
type watchedOutput struct {
	text  []byte
	until func([]byte) bool // may be nil
	stop  func()
}

func (w *watchedOutput) Write(data []byte) (int, error) {
	line := bytes.LastIndexByte(w.text, '\n') + 1
	w.text = append(w.text, data...)
	if w.until != nil && w.until(w.text[line:]) {
		w.stop()
	}
	return len(data), nil
}

func (w *watchedOutput) Reset()         { w.text = nil }
func (w *watchedOutput) String() string { return string(w.text) }

// buildNative builds the tests of the package as ordinary Go, with the additional source files in more. It inserts a
// sleep at each pause, which is a place where a goroutine must wait to reproduce the order of a failing run. It writes
// the binary and the changed files to folder.
func (x Explainer) buildNative(
	ctx context.Context, p gotest.Package, folder string, pauses []pause, more map[string][]byte,
) (plainBinary, error) {
	if x.Building != nil { // a hook that is called before the build; its result is called afterwards
		defer x.Building(p)()
	}
	n := plainBinary{binary: p.BinaryIn(folder), copies: map[string]string{}}
	changed, err := withPauses(p, pauses)
	if err != nil {
		return n, err
	}
	maps.Copy(changed, more)
	if p.Cached {
		if p, changed, err = n.moveOutOfCache(p, folder, changed); err != nil {
			return n, err
		}
	}
	// p.Main is the folder of the main module, if that module replaces the package's module.
	goMod := filepath.Join(cmp.Or(p.Main, p.Module), "go.mod")
	if !p.Cached {
		goMod = cmp.Or(gotool.Defaults(x.Overlay.Toolchain.Flags).Value("modfile"), goMod)
	}
	replace, err := replaceModules(p, goMod, folder, changed, n.copies)
	if err != nil {
		return n, err
	}
	if p.Replaced, err = p.PlainFiles(x.Overlay); err != nil {
		return n, err
	}
	plain := overlay.Overlay{Toolchain: x.Overlay.Toolchain}
	if plain.File, err = writeChanged(p, folder, replace); err != nil {
		return n, err
	}
	in, pattern := p.Target()
	return n, plain.Build(ctx, in, pattern, n.binary, x.Flags...)
}

// moveOutOfCache copies the module of a package that is in the module cache, where the go command accepts no change. It
// returns the package and the changed files with their paths in the copy.
func (n *plainBinary) moveOutOfCache(
	p gotest.Package, folder string, changed map[string][]byte,
) (gotest.Package, map[string][]byte, error) {
	copied, moved := filepath.Join(folder, "main"), map[string][]byte{}
	if _, err := copyModule(p, p.Module, copied); err != nil {
		return p, nil, err
	}
	for file, text := range changed {
		if below, ok := strings.CutPrefix(file, p.Module+string(filepath.Separator)); ok {
			file = filepath.Join(copied, below)
		}
		moved[file] = text
	}
	n.copies[copied] = p.Module
	p.Module, p.Folder = copied, filepath.Join(copied, strings.TrimPrefix(p.Folder, p.Module))
	return p, moved, nil
}

// replaceModules returns the changed files in a form that the go command accepts in an overlay. An overlay cannot
// change a file in the module cache. So the module of such a file is copied, the change applies to the copy, and the
// file goMod gets a replace directive for the copy.
func replaceModules(p gotest.Package, goMod, folder string, changed map[string][]byte, copies map[string]string) (
	map[string][]byte, error,
) {
	accepted := map[string][]byte{}
	var replacements strings.Builder
	for _, file := range slices.Sorted(maps.Keys(changed)) {
		text := changed[file]
		original, ok := cachedModule(p, file)
		if !ok {
			accepted[file] = text
			continue
		}
		copied := ""
		for known, of := range copies {
			if of == original {
				copied = known
			}
		}
		if copied == "" {
			copied = filepath.Join(folder, fmt.Sprintf("module%d", len(copies)))
			path, err := copyModule(p, original, copied)
			if err != nil {
				return nil, err
			}
			copies[copied] = original
			fmt.Fprintf(&replacements, "\nreplace %s => %q\n", path, copied)
		}
		if err := os.WriteFile(filepath.Join(copied, strings.TrimPrefix(file, original)), text, 0o600); err != nil {
			return nil, err
		}
	}
	if replacements.Len() == 0 {
		return accepted, nil
	}
	text, err := os.ReadFile(p.CompiledFile(goMod))
	if err != nil {
		return nil, err
	}
	accepted[goMod] = append(text, replacements.String()...)
	return accepted, nil
}

// cachedModule returns the folder of the module of a file in the module cache, such as .../example.com/queue@v1.2.0.
func cachedModule(p gotest.Package, file string) (folder string, ok bool) {
	below, ok := strings.CutPrefix(file, p.ModuleCache+string(filepath.Separator))
	if !ok || p.ModuleCache == "" {
		return "", false
	}
	at := strings.IndexByte(below, '@')
	if at < 0 {
		return "", false
	}
	end := strings.IndexByte(below[at:], filepath.Separator)
	if end < 0 {
		return "", false
	}
	return filepath.Join(p.ModuleCache, below[:at+end]), true
}

// maxModule is the size of the largest module that is copied.
const maxModule = 100 << 20

// copyModule copies a module from the module cache, so that it can be changed, and returns its path.
func copyModule(p gotest.Package, from, to string) (path string, err error) {
	size := int64(0)
	err = filepath.WalkDir(from, func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		target := filepath.Join(to, strings.TrimPrefix(name, from))
		if entry.IsDir() {
			return os.MkdirAll(target, 0o700)
		}
		text, err := os.ReadFile(name)
		if err != nil {
			return err
		}
		size += int64(len(text))
		if size > maxModule {
			return errors.New("the module is too large to change a copy of it")
		}
		return os.WriteFile(target, text, 0o600)
	})
	if err != nil {
		return "", err
	}
	text, err := os.ReadFile(filepath.Join(to, "go.mod"))
	if err != nil { // A replacement needs a go.mod, which old modules lack.
		path = pathInCache(p, from)
		return path, os.WriteFile(filepath.Join(to, "go.mod"), []byte("module "+path+"\n"), 0o600)
	}
	if named := modfile.ModulePath(text); named != "" {
		return named, nil
	}
	return "", fmt.Errorf("the go.mod of %s names no module", filepath.Base(from))
}

// escapedLetter matches a capital letter of a module's path, as the names of the module cache have it.
var escapedLetter = regexp.MustCompile(`![a-z]`)

// pathInCache returns the path of the module in a folder of the module cache.
func pathInCache(p gotest.Package, folder string) string {
	escaped, _, _ := strings.Cut(filepath.ToSlash(strings.TrimPrefix(folder, p.ModuleCache))[1:], "@")
	return escapedLetter.ReplaceAllStringFunc(escaped, func(letter string) string {
		return strings.ToUpper(letter[1:])
	})
}

// writeChanged writes changed files to a folder, and returns an overlay file with them and the user's replacements.
func writeChanged(p gotest.Package, folder string, changed map[string][]byte) (string, error) {
	replace := map[string]string{}
	maps.Copy(replace, p.Replaced)
	for i, file := range slices.Sorted(maps.Keys(changed)) {
		replace[file] = filepath.Join(folder, fmt.Sprintf("changed%d%s", i, filepath.Ext(file)))
		if err := os.WriteFile(replace[file], changed[file], 0o600); err != nil {
			return "", err
		}
	}
	return gotool.WriteOverlay(replace, folder)
}

// run runs the test once as go test does. env has the variables that say how long each inserted sleep lasts.
func (n *plainBinary) run(ctx context.Context, t run.Test, env []string) verdict.PlainRun {
	running, cancel := context.WithCancel(ctx)
	defer cancel()
	args := []string{"-test.run=" + t.Pattern(), noTimeout}
	if n.reportsLeaks { // The last value of a flag counts.
		args = append(args, "-test.run="+t.Pattern()+"|^"+leakTest+"$", "-test.parallel=16")
	}
	if n.endsRun != nil { // Otherwise a message is printed only when its test ends.
		args = append(args, "-test.v")
	}
	env = append(slices.Clip(env), program.ReportVariable+"=1")
	plain := newPlainRun(t, &watchedOutput{until: n.endsRun, stop: cancel})
	plain.Process = func(view sourcetree.View) group.Test {
		process := n.process(t, slices.Concat(args, t.Arguments()), env)
		process.Timeout = view.Limit(t.Timeout)
		if n.reportsHangs {
			dumpBeforeTimeout(running, &process)
		}
		return process
	}
	ended, text, err := t.Tree().RunPlain(running, plain)
	if sourcetree.IsInconclusive(err) {
		n.refused = err
	}
	passed := err == nil
	for copied, original := range n.copies { // Restore the original paths: failures are compared by file and line.
		text = strings.ReplaceAll(text, filepath.ToSlash(copied), filepath.ToSlash(original))
	}
	text = strings.ReplaceAll(text, n.failureLine[0], n.failureLine[1])
	isStopped := ended.TimedOut || !passed && running.Err() != nil
	return verdict.PlainRun{Passed: passed, Output: text, TimedOut: isStopped}
}

// libraryPosition returns plainBinary.failureLine for a failure. The overlay moves lines, such as the line at which
// package testing reports that it cannot remove a temporary folder.
func libraryPosition(p gotest.Package, cause *explore.Failure) (position [2]string) {
	file, number, _ := findings.Position(cause)
	line, err := strconv.Atoi(number)
	if err != nil || !p.IsStandardFile(file) {
		return position
	}
	_, plain := p.PlainLine(overlay.Frame{File: file, Line: line})
	for i, line := range []int{plain, line} {
		position[i] = fmt.Sprintf(" %s:%d: ", filepath.Base(file), line)
	}
	return position
}

// dumpBeforeTimeout makes a process print its goroutines and exit when its time is over. The timer of -test.timeout
// would keep the runtime from noticing a deadlock at once, so only Windows, which has no SIGQUIT, uses that flag.
func dumpBeforeTimeout(running context.Context, process *group.Test) {
	limit := process.Timeout
	process.Timeout += nativeTimeout
	if runtime.GOOS == "windows" {
		process.Args[slices.Index(process.Args, noTimeout)] = "-test.timeout=" + limit.String()
		return
	}
	process.Started = func(p *os.Process) {
		quit := time.AfterFunc(limit, func() { _ = p.Signal(syscall.SIGQUIT) }) // The process may have ended.
		context.AfterFunc(running, func() { quit.Stop() })
	}
}

const noTimeout = "-test.timeout=0"

// process returns a process of the binary.
func (n *plainBinary) process(t run.Test, args, env []string) group.Test {
	return group.Test{Binary: n.binary, Args: args, Env: env, Prepare: t.Traits.Confine}
}

// newPlainRun returns a plain run of a test, whose Process the caller must set. The run can reach real servers only if
// the test is allowed to.
func newPlainRun(t run.Test, output sourcetree.Output) sourcetree.Plain {
	request := sourcetree.Request{Package: t.Package, Test: t.Name}
	return sourcetree.Plain{Request: request, Outside: t.Outside, Output: output}
}

// cannotIsolate returns why this system cannot keep a test's process away from real servers, or nil.
func cannotIsolate(t run.Test) error {
	if t.Outside {
		return nil
	}
	return sandbox.Check()
}
