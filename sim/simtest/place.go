package simtest

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/windtunnel/windtunnel/internal/base/textfmt"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// moduleRoot returns the nearest folder, at or above the working directory, that contains a go.mod.
func moduleRoot() (string, error) {
	start, err := os.Getwd()
	if err != nil {
		return "", fmt.Errorf("module root: %w", err)
	}
	for folder := start; ; folder = filepath.Dir(folder) {
		if _, err := os.Stat(filepath.Join(folder, "go.mod")); err == nil {
			return folder, nil
		} else if !errors.Is(err, os.ErrNotExist) {
			return "", fmt.Errorf("module root: %w", err)
		}
		if folder == filepath.Dir(folder) {
			return "", fmt.Errorf("module root: no go.mod at or above %s", start)
		}
	}
}

// replayCommand returns the command that replays a recorded failure, to be run at the module's root.
func replayCommand(test, file string) string {
	folder, shown := ".", file
	if root, err := moduleRoot(); err == nil {
		folder, shown = packageFolder(root), relativeToRoot(root, file)
	}
	return fmt.Sprintf("go test %s -run '%s' -sim.replay=%s", folder, runPattern(test), textfmt.ShellQuote(shown))
}

// seedCommand returns the command that runs a seed again without a failure file, to be run at the module's
// root.
func seedCommand(test string, found explore.Found) string {
	folder := "."
	if root, err := moduleRoot(); err == nil {
		folder = packageFolder(root)
	}
	command := fmt.Sprintf("go test %s -run '%s'", folder, runPattern(test))
	strategy, _, _ := strings.Cut(found.File.Strategy, "/")
	switch strategy {
	case explore.ExhaustiveName: // an exhaustive search has no seeds
		return command
	case explore.Random.Name:
		return command + fmt.Sprintf(" -sim.seed=%d -sim.seeds=1", found.Seed)
	}
	return command + fmt.Sprintf(" -sim.seed=%d -sim.seeds=1 -sim.strategy=%s", found.Seed, strategy)
}

// packageFolder returns the folder of the tested package as an argument for go test, which starts tests in that
// folder.
func packageFolder(root string) string {
	here, err := os.Getwd()
	if err != nil {
		return "."
	}
	relative, err := filepath.Rel(root, here)
	if err != nil || relative == "." {
		return "."
	}
	return "./" + filepath.ToSlash(relative)
}

// relativeToRoot returns a path below root relative to root, and other paths unchanged.
func relativeToRoot(root, file string) string {
	relative, err := filepath.Rel(root, file)
	if err != nil || strings.HasPrefix(relative, "..") {
		return file
	}
	return filepath.ToSlash(relative)
}

// runPattern returns a value for -run that matches only this test: -run takes a regular expression for each
// part of a name.
func runPattern(test string) string {
	parts := strings.Split(test, "/")
	for i, part := range parts {
		parts[i] = "^" + regexp.QuoteMeta(part) + "$"
	}
	return strings.Join(parts, "/")
}
