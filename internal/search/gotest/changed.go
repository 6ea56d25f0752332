package gotest

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/base/gotool"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
)

// ChangedSince returns the packages whose tests may behave differently since a git commit, counting uncommitted changes
// too. When in doubt, it includes a package. flags are the build flags of go test. hasSetup says that a setup command
// prepares the tests, which may run or read any file.
func ChangedSince(
	ctx context.Context, o overlay.Overlay, folder, commit string, flags []string, hasSetup bool, packages []Package,
) ([]Package, error) {
	root, files, err := changedFiles(ctx, folder, commit)
	if err != nil || len(files) == 0 {
		return nil, err
	}
	if hasSetup || gotool.Defaults(o.Toolchain.Flags).Value("overlay") != "" { // An overlay may name any file, too.
		return packages, nil
	}
	graph, err := listImports(ctx, o, folder, flags, packages)
	if err != nil {
		return nil, err
	}
	graph.readSources(root)
	return slices.DeleteFunc(slices.Clone(packages), func(p Package) bool {
		in := graph.inputsOf(p.Path)
		return !slices.ContainsFunc(files, in.mayInclude)
	}), nil
}

// listImports returns the packages that tests are built from.
func listImports(
	ctx context.Context, o overlay.Overlay, folder string, flags []string, packages []Package,
) (importGraph, error) {
	args := slices.Concat([]string{"list", "-e", "-test", "-deps", "-json=" + listedFields}, flags, []string{"--"})
	for _, p := range packages {
		args = append(args, p.Path)
	}
	all, err := gotool.List[*listedPackage](o.Command(ctx, folder, args...))
	graph := importGraph{}
	for _, listed := range all {
		graph[listed.ImportPath] = listed
	}
	return graph, err
}

// changedFiles returns the root of the repository, and the files that differ from a commit, including untracked files.
// Their names are relative to the root, with slashes.
func changedFiles(ctx context.Context, folder, commit string) (root string, files []string, err error) {
	git := func(folder string, args ...string) (string, error) {
		command := exec.CommandContext(ctx, "git", args...)
		command.Dir = folder
		out, err := command.Output()
		if err != nil {
			return "", fmt.Errorf("git %s: %w", args[0], withStderr(err))
		}
		return string(out), nil
	}
	if root, err = git(folder, "rev-parse", "--show-toplevel"); err != nil {
		return "", nil, err
	}
	if root, err = filepath.EvalSymlinks(strings.TrimRight(root, "\r\n")); err != nil {
		return "", nil, err
	}
	// Git runs in the root, because the setting diff.relative would hide the changes in other folders.
	tracked, err := git(root, "diff", "--name-only", "--no-renames", "--ignore-submodules=none", "-z",
		"--end-of-options", commit, "--")
	if err != nil {
		return "", nil, fmt.Errorf("%w; a shallow clone lacks earlier commits", err)
	}
	fresh, err := git(root, "ls-files", "--others", "--exclude-standard", "-z")
	if err != nil {
		return "", nil, err
	}
	return root, strings.FieldsFunc(tracked+fresh, func(c rune) bool { return c == 0 }), nil
}

// withStderr adds to the error of a command what the command has printed on stderr.
func withStderr(err error) error {
	var failed *exec.ExitError
	if errors.As(err, &failed) && len(failed.Stderr) > 0 {
		return errors.New(strings.TrimSpace(string(failed.Stderr)))
	}
	return err
}
