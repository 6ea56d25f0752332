package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/base/gotool"
)

// maxMemoryKiB bounds the data of a test process, because a mutant may allocate in an endless loop.
const maxMemoryKiB = 3 << 20

// A suite is the instrumented test binary of one package.
type suite struct {
	goPackage
	binary string
	tests  []test
}

// A test is a top-level test or example, and what it does when no mutant is active.
type test struct {
	name    string
	cpu     time.Duration
	reached []int // indexes of mutants
}

// A process is the result of running a test binary.
type process struct {
	output string
	cpu    time.Duration
	failed bool
}

// run runs the binary in the folder of its package, on one core. variable is an additional environment variable, as
// NAME=value. limit is CPU time, so that a busy machine cannot cause a timeout that would count as a caught mutant. Ten
// times as much real time ends a process that is blocked.
func (s *suite) run(ctx context.Context, limit time.Duration, variable string, args ...string) (process, error) {
	limited, cancel := context.WithTimeout(ctx, 10*limit)
	defer cancel()
	script := fmt.Sprintf(`ulimit -t %d && ulimit -d %d && exec "$0" "$@"`, int(limit.Seconds()), maxMemoryKiB)
	command := exec.CommandContext(limited, "sh", append([]string{"-c", script, s.binary}, args...)...)
	command.Dir = s.Dir
	command.Env = append(os.Environ(), variable, "GOMAXPROCS=1", "RAPID_NOFAILFILE=true", "RAPID_SHRINKTIME=0s",
		"WINDTUNNEL_SIM_FLAGS=-sim.shrink=0 -sim.out="+s.binary+".failures")
	command.WaitDelay = time.Second // Child processes may keep the pipes open.
	output, err := command.CombinedOutput()
	if ctx.Err() != nil {
		return process{}, context.Cause(ctx)
	}
	if command.ProcessState == nil {
		return process{}, err
	}
	state := command.ProcessState
	return process{string(output), state.UserTime() + state.SystemTime(), !state.Success()}, nil
}

// buildSuite compiles the tests of a package into dir, and runs each of them alone to learn which mutants it reaches.
func buildSuite(ctx context.Context, p goPackage, dir, overlay string) (*suite, error) {
	s := &suite{goPackage: p, binary: filepath.Join(dir, strings.ReplaceAll(p.ImportPath, "/", "_")+".test")}
	_, err := gotool.Run(ctx, p.Dir, "test", "-c", "-vet=off", "-ldflags=-w", "-overlay", overlay, "-o", s.binary)
	if err != nil {
		return nil, err
	}
	list, _, err := s.runUnmutated(ctx, "-test.list=^(Test|Example|Fuzz)")
	if err != nil {
		return nil, err
	}
	for name := range strings.FieldsSeq(list.output) {
		result, reached, err := s.runUnmutated(ctx, "-test.run=^"+name+"$")
		if err != nil {
			return nil, err
		}
		s.tests = append(s.tests, test{name, result.cpu, reached})
	}
	return s, nil
}

var errFailsUnmutated = errors.New("the tests fail without a mutant")

func (s *suite) runUnmutated(ctx context.Context, arg string) (_ process, reached []int, _ error) {
	file := s.binary + ".reached"
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		return process{}, nil, err
	}
	result, err := s.run(ctx, 10*time.Minute, reachedVariable+"="+file, arg)
	if err != nil {
		return process{}, nil, err
	}
	if result.failed {
		return process{}, nil, fmt.Errorf("%s %s: %w:\n%s", s.ImportPath, arg, errFailsUnmutated, result.output)
	}
	lines, err := os.ReadFile(file)
	if err != nil {
		return process{}, nil, err
	}
	for line := range strings.FieldsSeq(string(lines)) {
		index, err := strconv.Atoi(line)
		if err != nil {
			return process{}, nil, err
		}
		reached = append(reached, index)
	}
	return result, reached, nil
}

// A batch is some tests of one suite that run in one process.
type batch struct {
	suite *suite
	names []string
	cpu   time.Duration // the CPU time of the tests without a mutant
}

// slowTest is the CPU time from which a test gets a process of its own, so that it runs after the faster tests.
const slowTest = time.Second

// plan returns the tests that reach a mutant, the cheapest first.
func plan(suites []*suite, index int) []batch {
	var batches []batch
	for _, s := range suites {
		fast := batch{suite: s}
		for _, t := range s.tests {
			switch {
			case !slices.Contains(t.reached, index):
			case t.cpu >= slowTest:
				batches = append(batches, batch{s, []string{t.name}, t.cpu})
			default:
				fast.names, fast.cpu = append(fast.names, t.name), fast.cpu+t.cpu
			}
		}
		if fast.names != nil {
			batches = append(batches, fast)
		}
	}
	slices.SortStableFunc(batches, func(a, b batch) int { return cmp.Compare(a.cpu, b.cpu) })
	return batches
}

// An outcome is the result of running the tests against a mutant.
type outcome string

const (
	caught    outcome = "caught"
	survived  outcome = "survived"
	unreached outcome = "unreached"
)

var failedTest = regexp.MustCompile(`--- FAIL: (\S+)`)

// judge runs the tests that reach a mutant until one fails. by names the failing test.
func judge(ctx context.Context, suites []*suite, index int) (_ outcome, by string, _ error) {
	batches := plan(suites, index)
	if batches == nil {
		return unreached, "", nil
	}
	for _, b := range batches {
		result, err := b.suite.run(ctx, 5*time.Second+3*b.cpu, fmt.Sprintf("%s=%d", activeVariable, index),
			"-test.failfast", "-test.run=^("+strings.Join(b.names, "|")+")$")
		if err != nil {
			return "", "", err
		}
		if match := failedTest.FindStringSubmatch(result.output); result.failed && match != nil {
			return caught, b.suite.Name + "." + match[1], nil
		}
		if result.failed {
			return caught, "a crash or a hang in " + b.suite.Name, nil
		}
	}
	return survived, "", nil
}
