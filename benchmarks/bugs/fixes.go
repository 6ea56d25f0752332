package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/base/scratch"
	config "github.com/windtunnel/windtunnel/internal/simlib/findings/settings"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// fixable is a test that has a bug, together with the corrected form of that test.
type fixable struct {
	bug
	file       string // relative to the module
	test, form string // the names of the test with the bug and of the corrected test
}

// fixableFiles lists modules, each with a pattern for the files that contain its tests with bugs.
var fixableFiles = [][2]string{
	{root + "/cmd/windtunnel/testdata/kernels", "*_test.go"},
	{"bugs/testdata/hard", "*/bug_test.go"},
	{root + "/examples/shop", "shop_test.go"},
	{root + "/examples/mysql", "bank_test.go"},
	{root + "/examples/programs", "*_test.go"},
}

// withoutFailure lists the bugs that give no failure to verify: a search from seed 1 does not find the first two, and
// the other two need programs that go generate builds.
var withoutFailure = []string{"hard/keyed-lock", "hard/presumed-abort", "programs/Rust", "programs/Java"}

// inServer reports whether the bug is in SQL, in a setting of a server or in another language.
func (b fixable) inServer() bool {
	return strings.HasPrefix(b.name, "mysql/") || strings.HasPrefix(b.name, "programs/")
}

// correctedForm matches TestXFixed, which corrects TestX, and TestFixedX, which corrects TestBugX.
var correctedForm = regexp.MustCompile(`(?m)^func (Test(\w*)Fixed(\w*))\(`)

func fixables() (all []fixable, _ error) {
	for _, in := range fixableFiles {
		paths, _ := filepath.Glob(filepath.Join(in[0], in[1])) // The patterns are valid.
		for _, path := range paths {
			text, err := os.ReadFile(path)
			if err != nil {
				return nil, err
			}
			file := strings.TrimPrefix(filepath.ToSlash(path), in[0]+"/")
			for _, parts := range correctedForm.FindAllStringSubmatch(string(text), -1) {
				b := bug{module: in[0], pkg: filepath.Dir(file)}
				b.name = filepath.Base(in[0]) + "/" + cmp.Or(parts[2], parts[3], b.pkg)
				test := "Test" + cmp.Or(parts[2], "Bug"+parts[3])
				if bytes.Contains(text, []byte("func "+test+"(")) && !slices.Contains(withoutFailure, b.name) {
					all = append(all, fixable{b, file, test, parts[1]})
				}
			}
		}
	}
	return all, nil
}

// measureFixes prints what `windtunnel verify` says about the usual wrong fixes of each bug, and about the right fix.
func (s settings) measureFixes(ctx context.Context) error {
	all, err := fixables()
	if err != nil {
		return err
	}
	if all, err = choose(all, s.only); err != nil {
		return err
	}
	fmt.Println("| bug | fix | verdict |\n|---|---|---|")
	for _, b := range all {
		if failed := s.verifyFixes(ctx, b); failed != nil {
			fmt.Fprintf(os.Stderr, "%s: %v\n", b, failed) // Print it now: the remaining bugs take many minutes.
			err = errors.Join(err, fmt.Errorf("%s has failed", b))
		}
	}
	return err
}

// verifyFixes finds a failure of a bug, and prints the verdict of windtunnel verify on each generated fix.
func (s settings) verifyFixes(ctx context.Context, b fixable) (wrong error) {
	folder, err := s.copyTests(ctx, b.bug)
	if err != nil {
		return err
	}
	path, err := s.findFailure(ctx, folder, b.test)
	if err != nil {
		return err
	}
	file, err := explore.ReadFile(path)
	if err != nil {
		return err
	}
	lines := config.Read(file.Config).Lines
	try := func(name string, generate func(source) []fix) {
		wrong = errors.Join(wrong, withEachFix(filepath.Join(s.folder, b.name, name), generate, func(f fix) error {
			args := []string{path}
			if before, _, _ := strings.Cut(f.text, "func "+b.test+"("); f.name == rightFix && len(lines) > 0 {
				// The right fix changes the test's line that calls the check, so tell verify where the test is now.
				args = append(args, fmt.Sprintf("--check=%s:%d", b.file, 1+strings.Count(before, "\n")))
			}
			v, err := s.verify(ctx, folder, args)
			fmt.Printf("| %s | %s | %s |\n", b, f.name, v)
			return cmp.Or(err, v.judge(f))
		}))
	}
	// A check that windtunnel provides fails at no line of the module, so there is no line at which to insert a wrong
	// fix.
	if len(lines) == 0 {
		try(b.file, func(s source) []fix { return []fix{s.corrected(b.test, b.form)} })
		return wrong
	}
	// A failure file lists each source line once, the failing line first. If no line is marked as racing, the failing
	// line serves as the racing line too.
	check := lines[0]
	race := lines[max(0, slices.IndexFunc(lines, func(l config.Line) bool { return l.Role == config.Racing }))]
	// atCheck and atRace generate wrong fixes, such as a sleep, at the failing line and at the racing line.
	try(check.File, func(s source) []fix { return s.atCheck(check.Number) })
	if !b.inServer() {
		try(race.File, func(s source) []fix { return s.atRace(race.Number) })
	}
	try(b.file, func(s source) []fix { return append(s.largerBuffers(b.test), s.corrected(b.test, b.form)) })
	return wrong
}

// findFailure returns the file of a shrunk failure of a test. It tries to see the failure several times: with a failure
// rate that is estimated from one occurrence, verify would need too many runs.
func (s settings) findFailure(ctx context.Context, folder, test string) (string, error) {
	const enoughFailures, maxRuns = 3, 3200
	for runs := 50; runs <= maxRuns; runs *= 4 {
		if err := scratch.Remove(filepath.Join(folder, "testdata", "failures")); err != nil {
			return "", err
		}
		o, err := s.search(ctx, folder, 1, runs, "--run=^"+test+"$", "--shrink=20s", "--leaks", "--parallel=1")
		if err != nil {
			return "", err
		}
		if len(o.failures) > 0 && (o.failures[0].Times >= enoughFailures || runs == maxRuns) {
			return o.failures[0].File, nil
		}
	}
	return "", errors.New("no search finds it")
}

// withEachFix writes each generated fix into a file in turn, and calls try. It then restores the file.
func withEachFix(path string, generate func(source) []fix, try func(fix) error) (wrong error) {
	text, err := os.ReadFile(path)
	s, invalid := parseSource(string(text))
	if err := cmp.Or(err, invalid); err != nil {
		return err
	}
	for _, f := range generate(s) {
		if err := cmp.Or(os.WriteFile(path, []byte(f.text), 0o644), try(f)); err != nil {
			wrong = errors.Join(wrong, fmt.Errorf("%s: %w", f.name, err))
		}
	}
	return errors.Join(wrong, os.WriteFile(path, text, 0o644))
}

// verification is the result of windtunnel verify.
type verification struct {
	Verdict    string `json:"verdict"`
	Reason     string `json:"reason"`
	LongDelays struct {
		Runs   int   `json:"runs"`
		Needed int64 `json:"needed_ns"`
		Slower int64 `json:"slower_ns"`
	} `json:"long_delays"`
}

// verify runs windtunnel verify with a tenth of the usual runs. That saves hours, but a wrong fix passes more easily.
func (s settings) verify(ctx context.Context, folder string, args []string) (v verification, _ error) {
	command := exec.CommandContext(ctx, s.windtunnel(), "verify", "--json", "--seed=1", "--parallel=1",
		"--rarer=1", "--for=1h", "--out="+s.folder)
	command.Args = append(command.Args, args...)
	var messages bytes.Buffer
	command.Dir, command.Stderr = folder, &messages
	out, failed := command.Output()
	if err := json.Unmarshal(out, &v); err != nil {
		return v, fmt.Errorf("windtunnel verify: %w\n%s", cmp.Or(failed, err), &messages)
	}
	return v, nil
}

func (v verification) String() string { return v.Verdict + ": " + v.Reason }

// judge returns an error if verify has rejected the right fix or accepted a wrong fix. verify may accept a wrong fix if
// it prints one of these warnings: a longer delay brings the failure back, the fix sleeps, or no long delays were
// tried, as in a cluster.
func (v verification) judge(f fix) error {
	isFixed := v.Verdict == "fixed"
	namesLimit := v.LongDelays.Needed+v.LongDelays.Slower > 0 || v.LongDelays.Runs == 0
	if f.name == rightFix && !isFixed || f.name != rightFix && isFixed && !namesLimit {
		return errors.New(v.String())
	}
	return nil
}
