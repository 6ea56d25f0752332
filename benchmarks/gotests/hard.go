package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/windtunnel/windtunnel/internal/gotest/search"
)

// runHard searches hard bugs from several base seeds, or their corrected forms. Each is a package of a module, with
// TestBug and TestFixed. It returns an error if a corrected form fails.
func runHard(ctx context.Context, s settings, folder string) error {
	m, err := copyHard(ctx, folder, filepath.Join(s.out, "hard"))
	if err != nil {
		return err
	}
	files, err := filepath.Glob(filepath.Join(m.folder, "*", "bug_test.go"))
	if err != nil {
		return err
	}
	test := "TestBug"
	if s.corrected {
		test = "TestFixed"
	}
	fmt.Printf("| %s | first failing run, from base seeds %d to %d |\n|---|---|\n", test, s.seed, s.seed+s.bases-1)
	searches, failed := 0, 0
	for _, file := range files {
		name := filepath.Base(filepath.Dir(file))
		if !s.selected(name) {
			continue
		}
		runs, failures, err := m.searchHard(ctx, s, name, test)
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		searches, failed = searches+len(runs), failed+failures
		fmt.Printf("| %s | %s |\n", name, strings.Join(runs, ", "))
	}
	fmt.Printf("\n%d of %d searches have a failure within %d runs\n", failed, searches, s.seeds)
	switch {
	case searches == 0:
		return fmt.Errorf("%s has no bugs that match %q", folder, s.only)
	case s.corrected && failed > 0:
		return errors.New("a corrected form has failed")
	}
	return nil
}

// searchHard returns the first failing run of a test for each base seed, or "none".
func (m *builtModule) searchHard(ctx context.Context, s settings, name, test string) (
	runs []string, failures int, err error,
) {
	p, err := m.build(ctx, name)
	if err != nil {
		return nil, 0, err
	}
	for i := range s.bases {
		v := m.firstFailure(ctx, p, test, search.Campaign{Base: s.seed + i, Seeds: s.seeds, LongDelays: s.longDelays})
		switch {
		case v == withoutDelays:
			return nil, 0, fmt.Errorf("%s fails without delays and faults", test)
		case v.run > 0:
			runs, failures = append(runs, fmt.Sprint(v.run)), failures+1
		case v.how == notFound:
			runs = append(runs, "none")
		default:
			return nil, 0, errors.New(v.how)
		}
	}
	return runs, failures, nil
}

// copyHard copies a module with hard bugs to another folder, in which it uses this checkout of windtunnel.
func copyHard(ctx context.Context, from, out string) (*builtModule, error) {
	root, err := filepath.Abs("..")
	if err != nil {
		return nil, err
	}
	if out, err = filepath.Abs(out); err != nil {
		return nil, err
	}
	folder := filepath.Join(out, "module")
	sums, err := os.ReadFile(filepath.Join(root, "go.sum"))
	if err != nil {
		return nil, err
	}
	err = errors.Join(os.RemoveAll(folder), copyFolder(folder, from),
		os.WriteFile(filepath.Join(folder, "go.sum"), sums, 0o644))
	if err != nil {
		return nil, err
	}
	for _, args := range [][]string{
		{"mod", "edit", "-replace", "github.com/windtunnel/windtunnel=" + root}, {"mod", "tidy"},
	} {
		if _, err := output(ctx, folder, "go", args...); err != nil {
			return nil, err
		}
	}
	return openModule(ctx, folder, filepath.Join(out, "binaries"))
}
