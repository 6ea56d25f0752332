package gotest

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/windtunnel/windtunnel/sim/overlay"
)

// ChangedSince returns the packages whose tests may behave differently since a git commit: a file of theirs has
// changed, committed or not, or one of a package that they import.
func ChangedSince(
	ctx context.Context, o overlay.Overlay, folder, commit, tags string, packages []Package,
) ([]Package, error) {
	files, err := changedFiles(ctx, folder, commit)
	if err != nil {
		return nil, err
	}
	if len(files) == 0 {
		return nil, nil
	}
	args := []string{"list", "-e", "-test", "-deps", "-json=ImportPath,Dir,ForTest,Deps", "-tags=" + tags, "--"}
	for _, p := range packages {
		args = append(args, p.Path)
	}
	command := o.Command(ctx, folder, args...)
	out, err := command.Output()
	if err != nil {
		return nil, fmt.Errorf("go list: %w", withStderr(err))
	}
	graph := imports{folders: map[string]string{}, needs: map[string][]string{}}
	for decoder := json.NewDecoder(bytes.NewReader(out)); ; {
		var listed listedPackage
		if err := decoder.Decode(&listed); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return nil, fmt.Errorf("go list: %w", err)
		}
		graph.add(listed)
	}
	var changed []Package
	for _, p := range packages {
		if graph.needsAny(p.Path, files) {
			changed = append(changed, p)
		}
	}
	return changed, nil
}

// changedFiles returns the files that are different from a commit, also those that git does not know yet.
func changedFiles(ctx context.Context, folder, commit string) ([]string, error) {
	git := func(args ...string) (string, error) {
		command := exec.CommandContext(ctx, "git", args...)
		command.Dir = folder
		out, err := command.Output()
		if err != nil {
			return "", fmt.Errorf("git %s: %w", args[0], withStderr(err))
		}
		return string(out), nil
	}
	root, err := git("rev-parse", "--show-toplevel")
	if err != nil {
		return nil, err
	}
	if root, err = filepath.EvalSymlinks(strings.TrimRight(root, "\r\n")); err != nil {
		return nil, err
	}
	tracked, err := git("diff", "--name-only", "--no-renames", "-z", "--end-of-options", commit, "--")
	if err != nil {
		return nil, fmt.Errorf("%w; a shallow clone lacks earlier commits", err)
	}
	fresh, err := git("ls-files", "--others", "--exclude-standard", "--full-name", "-z", ":/")
	if err != nil {
		return nil, err
	}
	var files []string
	for name := range strings.SplitSeq(tracked+fresh, "\x00") {
		if name != "" {
			files = append(files, filepath.Join(root, filepath.FromSlash(name)))
		}
	}
	return files, nil
}

// withStderr returns the error of a command with what it has printed.
func withStderr(err error) error {
	var failed *exec.ExitError
	if errors.As(err, &failed) && len(failed.Stderr) > 0 {
		return errors.New(strings.TrimSpace(string(failed.Stderr)))
	}
	return err
}

// listedPackage is a package as go list -test describes it. The tests of package a are "a.test".
type listedPackage struct {
	ImportPath, Dir, ForTest string
	Deps                     []string
}

// imports says which packages the tests of others need.
type imports struct {
	folders map[string]string   // by import path
	needs   map[string][]string // import paths, by the package that is tested
}

func (g imports) add(p listedPackage) {
	path, _, _ := strings.Cut(p.ImportPath, " ") // "a [a.test]" is a, compiled with its tests
	if tested, ok := strings.CutSuffix(path, ".test"); ok {
		for _, needed := range p.Deps {
			needed, _, _ = strings.Cut(needed, " ")
			g.needs[tested] = append(g.needs[tested], needed)
		}
		return
	}
	g.folders[path] = p.Dir
}

// needsAny reports whether the tests of a package depend on one of the files: its own, also in folders below it that
// are no packages, those of packages that it imports, or a list of modules.
func (g imports) needsAny(path string, files []string) bool {
	folders := map[string]bool{g.folders[path]: true}
	for _, needed := range g.needs[path] {
		folders[g.folders[needed]] = true
	}
	delete(folders, "")
	isPackage := map[string]bool{}
	for _, folder := range g.folders {
		isPackage[folder] = true
	}
	for _, file := range files {
		if name := filepath.Base(file); name == "go.mod" || name == "go.sum" || name == "go.work" {
			return true
		}
		folder := filepath.Dir(file)
		for !isPackage[folder] && folder != filepath.Dir(folder) {
			folder = filepath.Dir(folder)
		}
		if folders[folder] {
			return true
		}
	}
	return false
}
