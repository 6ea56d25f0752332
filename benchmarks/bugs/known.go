package main

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// bug is a known bug. Its control is a test that must pass: the same test with a later release of the module, or the
// test TestFixed.
type bug struct {
	name        string
	module, pkg string // the folder of its test's module, libraries/NAME by default, and the package in it
	symptom     string // a part of the message by which the test reports the bug
	release     string // the module and version without the bug
	buggyPath   string // the path of that module with the bug, if the release is a new major version
	noControl   bool   // there is no version without the bug
}

func (b bug) String() string { return b.name }

var libraries = []bug{
	{name: "asynq", symptom: "has succeeded twice", noControl: true},
	{name: "dbos", symptom: "has missed values", release: "github.com/dbos-inc/dbos-transact-golang@v0.19.0"},
	{name: "goredis", symptom: "the reply of another command", release: "github.com/redis/go-redis/v9@v9.7.3"},
	{name: "migrate", symptom: "a replica cannot start", release: "github.com/golang-migrate/migrate/v4@v4.2.3"},
	{name: "pq", symptom: "has inserted several rows"},
	{name: "redsync", symptom: "that another one has taken", release: "github.com/go-redsync/redsync/v4@v4.0.4"},
	{
		name: "watermill", symptom: "is missing", release: "github.com/ThreeDotsLabs/watermill-sql/v2@v2.0.0",
		buggyPath: "github.com/ThreeDotsLabs/watermill-sql",
	},
}

// plan says how a set of bugs is searched.
type plan struct {
	// bases is the number of searches, each with its own base seed. runs and controlRuns are the numbers of runs in a
	// search of the buggy test and of its control.
	bases, runs, controlRuns int
	// mustFind makes it an error if a search misses the bug. leaks is the value of the flag --leaks.
	mustFind, leaks bool
}

var (
	libraryPlan = plan{bases: 3, runs: 100, controlRuns: 300, mustFind: true}
	hardPlan    = plan{bases: 5, runs: 300, controlRuns: 1000, leaks: true}
)

// firstRuns is the number of runs of a short search that precedes the full search. It saves time, because a search does
// not end at its first failure.
const firstRuns = 20

func (s settings) measureHardBugs(ctx context.Context) error {
	const module = "bugs/testdata/hard"
	files, err := filepath.Glob(module + "/*/bug_test.go")
	if err != nil {
		return err
	}
	var all []bug
	for _, file := range files {
		name := filepath.Base(filepath.Dir(file))
		all = append(all, bug{name: name, module: module, pkg: name})
	}
	return s.measureBugs(ctx, all, hardPlan)
}

func (s settings) measureBugs(ctx context.Context, all []bug, p plan) error {
	chosen, err := choose(all, s.only)
	if err != nil {
		return err
	}
	p.runs, p.controlRuns = cmp.Or(s.seeds, p.runs), cmp.Or(s.seeds, p.controlRuns)
	fmt.Println("| bug | failing runs, by base seed | of its control |\n|---|---|---|")
	for _, b := range chosen {
		if failed := s.measureBug(ctx, b, p); failed != nil {
			err = errors.Join(err, fmt.Errorf("%s: %w", b, failed))
		}
	}
	return err
}

// measureBug searches for a bug, and prints its row of the table.
func (s settings) measureBug(ctx context.Context, b bug, p plan) (wrong error) {
	folder, err := s.copyTests(ctx, b)
	if err != nil {
		return err
	}
	search := func(tests string, seed, runs int) (outcome, error) {
		// Use a new folder, so that the search finds no files of earlier searches.
		out, err := os.MkdirTemp(s.folder, "out")
		if err != nil {
			return outcome{}, err
		}
		return s.search(ctx, folder, seed, runs, tests, "--parallel=1", "--out="+out, fmt.Sprint("--leaks=", p.leaks))
	}
	const withBug, corrected = "--skip=^TestFixed$", "--run=^TestFixed$"
	var found []string
	for seed := 1; seed <= p.bases; seed++ {
		o, err := search(withBug, seed, min(firstRuns, p.runs))
		if err == nil && len(o.failures) == 0 && p.runs > firstRuns {
			o, err = search(withBug, seed, p.runs)
		}
		if err != nil {
			return err
		}
		found, wrong = append(found, o.rate()), errors.Join(wrong, b.judge(o, p))
	}
	control, tests := outcome{}, corrected
	if b.release != "" {
		tests, err = withBug, b.upgrade(ctx, folder)
	}
	if err == nil && !b.noControl {
		control, err = search(tests, 1, p.controlRuns)
		if err == nil && (len(control.failures) > 0 || control.runs < p.controlRuns) {
			err = fmt.Errorf("%s runs of the control fail: %+v", control.rate(), control.failures)
		}
	}
	fmt.Printf("| %s | %s | %s |\n", b, strings.Join(found, ", "), control.rate())
	return errors.Join(wrong, err)
}

// judge returns an error if a search has found a failure that is not this bug, or has found no failure although the
// plan requires it.
func (b bug) judge(o outcome, p plan) error {
	for _, f := range o.failures {
		if !strings.Contains(f.Message, b.symptom) {
			return fmt.Errorf("a search finds another failure: %s", f.Message)
		}
	}
	if p.mustFind && len(o.failures) == 0 {
		return fmt.Errorf("a search does not find it in %d runs", o.runs)
	}
	return nil
}

// copyTests copies our module with the test of a bug, so that its go.mod may change. It returns the package's folder.
func (s settings) copyTests(ctx context.Context, b bug) (string, error) {
	checkout, err := filepath.Abs(root)
	if err != nil {
		return "", err
	}
	folder := filepath.Join(s.folder, b.name)
	if err := os.CopyFS(folder, os.DirFS(cmp.Or(b.module, "libraries/"+b.name))); err != nil {
		return "", err
	}
	_, err = goCommand(ctx, folder, "mod", "edit", "-replace=github.com/windtunnel/windtunnel="+checkout)
	return filepath.Join(folder, b.pkg), err
}

// upgrade makes the test in a folder use the release without the bug.
func (b bug) upgrade(ctx context.Context, folder string) error {
	if b.buggyPath != "" {
		path, _, _ := strings.Cut(b.release, "@")
		file := filepath.Join(folder, b.name+"_test.go")
		text, err := os.ReadFile(file)
		if err != nil {
			return err
		}
		if err := os.WriteFile(file, bytes.ReplaceAll(text, []byte(b.buggyPath), []byte(path)), 0o644); err != nil {
			return err
		}
	}
	_, err := goCommand(ctx, folder, "get", "-t", b.release, ".")
	return err
}
