package mutate

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"

	"github.com/windtunnel/windtunnel/internal/base/scratch"
)

// judgeByTest runs the named test on the untouched (unmutated) program, where it must pass, and on the mutant, where it
// must fail.
func (r *runner) judgeByTest(ctx context.Context, result *Result, binary program) error {
	m := result.Mutant
	check := m.Test.Package + " " + m.Test.Name
	if !r.isSound(check, 1) { // not yet known to pass on the untouched program
		original, err := r.untouchedBinary(ctx, r.targetOf(m))
		if err != nil {
			return err
		}
		p, err := r.runTest(ctx, program{path: original}, m.Test)
		if err != nil {
			return err
		}
		if p.failed || !strings.Contains(p.output, "--- PASS: "+m.Test.Name+" ") {
			result.Verdict = Unsound
			result.Reason = "the untouched program does not pass " + check + ": " + excerpt(p.output)
			return nil
		}
		r.markSound(check, 1)
	}
	p, err := r.runTest(ctx, binary, m.Test)
	if err != nil {
		return err
	}
	failed := !p.hung && strings.Contains(p.output, "--- FAIL: "+m.Test.Name+" ")
	switch {
	case failed, m.HangIsCaught && p.failed:
		result.Verdict = Caught
		return r.savedResults.addTest(m)
	case p.hung:
		result.Verdict, result.Reason = Hung, fmt.Sprintf("%s did not end within %v", check, r.Timeout)
	case p.failed:
		result.Verdict, result.Reason = Hung, "the process of "+check+" died: "+excerpt(p.output)
	default:
		result.Verdict, result.Reason = Survived, check+" passes"
	}
	return nil
}

func (r *runner) runTest(ctx context.Context, binary program, test Test) (process, error) {
	folder := filepath.Join(r.Root, filepath.FromSlash(test.Package))
	return r.execute(ctx, binary, folder, "-test.run="+runPattern(test.Name), "-test.v", "-test.timeout=0")
}

// runPattern returns a value for -test.run that selects exactly one test or subtest.
func runPattern(name string) string {
	parts := strings.Split(name, "/")
	for i, part := range parts {
		parts[i] = "^" + regexp.QuoteMeta(part) + "$"
	}
	return strings.Join(parts, "/")
}

// A reportLine is the line that -sim.report of sim/simtest writes for every check.
type reportLine struct {
	Scenario string `json:"scenario"`
	Runs     int    `json:"runs"`
	FailedAt int    `json:"failed_at"` // the number of runs up to the first failure; 0 if none failed
	Key      string `json:"key"`

	Shrinking Shrinking `json:"shrinking"`
}

// judgeByScenario measures the mutant with every strategy, except for results kept from an earlier run.
func (r *runner) judgeByScenario(ctx context.Context, result *Result, binary program) error {
	for _, strategy := range r.Strategies {
		score, known := r.savedResults.score(result.Mutant, r.Config, strategy)
		if !known {
			var err error
			score, err = r.measure(ctx, result, binary, strategy)
			if err != nil || result.Verdict == Unsound {
				return err
			}
			if err := r.savedResults.addScore(result.Mutant, r.Config, score); err != nil {
				return err
			}
		}
		result.Scores = append(result.Scores, score)
	}
	result.decide()
	return nil
}

// measure searches for the mutant once from every base seed, the first seed of a campaign. It stops early if the first
// searches find nothing.
func (r *runner) measure(
	ctx context.Context, result *Result, binary program, strategy string,
) (Score, error) {
	score := Score{Strategy: strategy, Schedules: r.Schedules, Others: map[string]int{}}
	for base := range r.Bases {
		search := seedSearch{runner: r, result: result, binary: binary, strategy: strategy}
		at, other, err := search.run(ctx, r.Seed+uint64(base))
		if err != nil || result.Verdict == Unsound {
			return score, err
		}
		score.KilledAt = append(score.KilledAt, at)
		if other != "" {
			score.Others[other]++
		}
		if score.shouldAbandon() {
			break
		}
	}
	return score, nil
}

// maxContinuations is the maximum number of times that a search continues after a failure that is not the violation of
// the invariant that the mutant names.
const maxContinuations = 20

// A seedSearch searches for one mutant with one strategy.
type seedSearch struct {
	*runner
	result   *Result
	binary   program
	strategy string
}

// run runs schedules from one base seed until the invariant that the mutant names fails, and returns the number of
// schedules. It returns 0 if the invariant never failed, with the key of another failure, if there was one. If
// something else fails first, the search continues with another base seed. The mutant runs first, because its result
// determines how many schedules the untouched program has to pass.
func (s seedSearch) run(ctx context.Context, seed uint64) (at int, other string, err error) {
	m := s.result.Mutant
	for turn, tried := uint64(0), 0; turn < maxContinuations && tried < s.Schedules; turn++ {
		base := seed + turn<<32
		line, err := s.campaign(ctx, s.binary, base, s.Schedules-tried)
		if err != nil {
			return 0, "", err
		}
		if line.FailedAt == 0 {
			break
		}
		key, err := s.untouchedFailure(ctx, base, line.FailedAt)
		if err != nil {
			return 0, "", err
		}
		if key != "" {
			s.result.Verdict = Unsound
			s.result.Reason = fmt.Sprintf("the untouched program fails %s with base seed %d%s: %q",
				m.Scenario, base, strategySuffix(s.strategy), key)
			return 0, "", nil
		}
		tried += line.FailedAt
		if m.isCaughtBy(line.Key) {
			if line.Shrinking.Before > 0 { // the failure was shrunk; Before is its number of non-default choices
				s.result.Shrunk = append(s.result.Shrunk, line.Shrinking)
			}
			return tried, "", nil
		}
		other = line.Key
	}
	return 0, other, nil
}

// strategySuffix returns " by <strategy>", to follow a base seed in a message. It returns "" for the scenario's own
// strategy.
func strategySuffix(strategy string) string {
	if strategy == "" {
		return ""
	}
	return " by " + strategy
}

// untouchedFailure returns the key with which the untouched program fails the first schedules of a base seed, or "" if
// it passes.
func (s seedSearch) untouchedFailure(ctx context.Context, seed uint64, schedules int) (key string, err error) {
	m := s.result.Mutant
	check := fmt.Sprintf("%v %s %d%s", s.targetOf(m), s.testOf(m), seed, strategySuffix(s.strategy))
	if s.isSound(check, schedules) {
		return "", nil
	}
	original, err := s.untouchedBinary(ctx, s.targetOf(m))
	if err != nil {
		return "", err
	}
	line, err := s.campaign(ctx, program{path: original}, seed, schedules)
	if err == nil && line.Key == "" {
		s.markSound(check, schedules)
	}
	return line.Key, err
}

func (r *runner) testOf(m Mutant) string {
	if m.Run != "" {
		return m.Run
	}
	return r.Test + "/" + m.Scenario
}

// campaign runs a scenario's schedules from one base seed. A process that ends without a report counts as a
// separate kind of failure.
func (s seedSearch) campaign(
	ctx context.Context, binary program, seed uint64, schedules int,
) (reportLine, error) {
	m := s.result.Mutant
	folder, err := os.MkdirTemp(s.dir, "run")
	if err != nil {
		return reportLine{}, err
	}
	defer scratch.Remove(folder)
	report := filepath.Join(folder, "report.json")
	args := []string{
		"-test.run=" + runPattern(s.testOf(m)), "-test.timeout=0",
		"-sim.seed=" + strconv.FormatUint(seed, 10), "-sim.seeds=" + strconv.Itoa(schedules),
		"-sim.out=" + folder, "-sim.report=" + report, "-sim.shrink=" + s.Shrink.String(),
	}
	if s.strategy != "" {
		args = append(args, "-sim.strategy="+s.strategy)
	}
	p, err := s.execute(ctx, binary, folder, args...)
	if err != nil {
		return reportLine{}, err
	}
	line, err := readReport(report, m.Scenario)
	switch {
	case err != nil:
		return line, err
	case p.hung:
		return reportLine{FailedAt: schedules, Key: fmt.Sprintf("did not end within %v", s.Timeout)}, nil
	case line.Scenario == "" && p.failed:
		return reportLine{FailedAt: 1, Key: "the process died: " + excerpt(p.output)}, nil
	case line.Scenario == "":
		return line, fmt.Errorf("%s of %s runs no scenario %s", s.testOf(m), s.packageOf(m), m.Scenario)
	}
	return line, nil
}

// readReport returns the line of a scenario in the report file. If the file has only one line, it returns that line,
// whichever scenario it names. If there is no file, the line is empty.
func readReport(name, scenario string) (reportLine, error) {
	file, err := os.Open(name)
	if errors.Is(err, os.ErrNotExist) {
		return reportLine{}, nil
	}
	if err != nil {
		return reportLine{}, err
	}
	defer file.Close()
	var lines []reportLine
	for decoder := json.NewDecoder(file); ; {
		var line reportLine
		if err := decoder.Decode(&line); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return line, fmt.Errorf("the report of %s: %w", scenario, err)
		}
		if line.Scenario == scenario {
			return line, nil
		}
		lines = append(lines, line)
	}
	if len(lines) == 1 {
		return lines[0], nil
	}
	return reportLine{}, nil
}
