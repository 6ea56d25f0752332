package gotest

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"time"

	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/overlay"
)

// Package is a package with tests.
type Package struct {
	Path    string // import path
	Folder  string
	Module  string // the folder of its module
	Binary  string // of its tests; set by Build
	Problem string // why its tests cannot be searched; empty if they can

	name    string      // of its module
	library string      // the folder of the standard library
	modules string      // the module cache, where nothing can be written
	cached  bool        // it is there
	alone   *sync.Mutex // its tests write files in its folder: one runs at a time; nil: they do not
}

// Packages returns the packages that match patterns and have tests. tags are build tags.
func Packages(
	ctx context.Context, o overlay.Overlay, folder string, patterns []string, tags string,
) ([]Package, error) {
	args := []string{"list", "-e", "-json=ImportPath,Dir,Module,TestGoFiles,XTestGoFiles,Error", "-tags=" + tags, "--"}
	command := o.Command(ctx, folder, append(args, patterns...)...)
	out, err := command.Output()
	if err != nil {
		var failed *exec.ExitError
		if errors.As(err, &failed) {
			return nil, fmt.Errorf("%s", bytes.TrimSpace(failed.Stderr))
		}
		return nil, err
	}
	var found []Package
	for decoder := json.NewDecoder(bytes.NewReader(out)); ; {
		var listed struct {
			ImportPath, Dir           string
			Module                    struct{ Path, Dir string }
			TestGoFiles, XTestGoFiles []string
			Error                     *struct{ Err string }
		}
		if err := decoder.Decode(&listed); err == io.EOF {
			return found, nil
		} else if err != nil {
			return nil, fmt.Errorf("go list: %w", err)
		}
		if listed.Dir == "" && listed.Error != nil { // a wrong pattern
			return nil, errors.New(strings.TrimSpace(listed.Error.Err))
		}
		p := Package{
			Path: listed.ImportPath, Folder: listed.Dir, Module: listed.Module.Dir,
			name:    listed.Module.Path,
			library: filepath.Join(o.Toolchain.Root, "src"),
			modules: o.Toolchain.Modules,
			cached:  strings.HasPrefix(listed.Dir, o.Toolchain.Modules+string(filepath.Separator)),
		}
		if listed.Error != nil && !strings.HasPrefix(listed.Error.Err, "no non-test Go files") {
			p.Problem = "go list: " + strings.TrimSpace(listed.Error.Err)
		}
		if p.Problem != "" || len(listed.TestGoFiles)+len(listed.XTestGoFiles) > 0 {
			found = append(found, p)
		}
	}
}

const maxBinaryName = 200

// binaryName returns a file name that no other package has: import paths have no comma. A long path is shortened,
// because file systems allow 255 bytes.
func (p Package) binaryName() string {
	name := strings.ReplaceAll(p.Path, "/", ",")
	if len(name) > maxBinaryName {
		name = fmt.Sprintf("%s,%016x", name[len(name)-maxBinaryName:], choice.HashString(0, p.Path))
	}
	return name + ".test"
}

// Build compiles the tests into a folder. If they do not build, Problem says why. The error means that ctx has ended.
func (p *Package) Build(ctx context.Context, o overlay.Overlay, folder string, flags []string) error {
	if p.Problem != "" {
		return nil
	}
	binary := filepath.Join(folder, p.binaryName())
	command := o.BuildCommand(ctx, p.Folder, ".", binary, flags...)
	var messages bytes.Buffer
	command.Stderr = &messages
	err := command.Run()
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case err != nil:
		reason := strings.TrimRight(cmp.Or(messages.String(), err.Error()), "\n")
		p.Problem = "its tests do not build:\n" + clip(reason, 20)
	default:
		p.Binary = binary
	}
	return nil
}

// listTimeout limits how long a test binary may take to list its tests: its init functions and TestMain run first.
const listTimeout = 30 * time.Second

// Tests returns the names of the top-level tests that match a pattern of go test -run, each with what selects its
// subtests: "TestX/a|b" for "TestX/a|TestX/b".
func (p Package) Tests(ctx context.Context, pattern string) ([]string, error) {
	selected := parseSelection(pattern)
	limited, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()
	command := exec.CommandContext(limited, p.Binary, "-test.list", selected.topLevel())
	command.Dir = p.Folder
	command.WaitDelay = time.Second
	out, err := command.CombinedOutput()
	switch {
	case limited.Err() != nil && ctx.Err() == nil:
		return nil, fmt.Errorf("its test binary does not list its tests within %v: an init function or TestMain waits",
			listTimeout)
	case err != nil:
		return nil, fmt.Errorf("its test binary ends before the first test (%w):\n%s", err, clip(string(out), 20))
	}
	return selected.listed(string(out)), nil
}

// listed returns the selected tests in the output of -test.list.
func (s selection) listed(output string) (names []string) {
	for line := range strings.Lines(output) { // among what init functions and TestMain print
		name := strings.TrimSpace(line)
		if below, ok := s.below(name); ok && testName.MatchString(name) {
			if below != "" {
				name += "/" + below
			}
			names = append(names, name)
		}
	}
	return names
}

var testName = regexp.MustCompile(`^Test[\pL\pN_]*$`)

// relative returns a file's name relative to the module. One of another module has its version, if it is in the module
// cache.
func (p Package) relative(file string) string {
	if rest, ok := strings.CutPrefix(file, p.Module+string(filepath.Separator)); ok && p.Module != "" {
		return filepath.ToSlash(rest)
	}
	if rest, ok := strings.CutPrefix(file, p.modules+string(filepath.Separator)); ok && p.modules != "" {
		return filepath.ToSlash(rest)
	}
	return filepath.ToSlash(file)
}

// changeable reports whether plain go test can run with a changed copy of a file: not of the standard library.
func (p Package) changeable(file string) bool { return file != "" && !p.standard(file) }

// standard reports whether a file belongs to the standard library, or was generated by go test.
func (p Package) standard(file string) bool {
	return strings.HasPrefix(file, p.library+string(filepath.Separator)) || strings.HasPrefix(file, "_testmain.go")
}
