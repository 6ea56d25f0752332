package mutate

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/windtunnel/windtunnel/internal/base/scratch"
)

// Config says where the program to mutate is, and limits the search for each mutant.
type Config struct {
	Root    string // the folder of the program's go.mod; "" means the working directory
	Package string // the package of the scenarios' test, relative to Root; "" means "./scenarios"
	Test    string // the test whose subtests are the scenarios; "" means "TestScenarios"

	Bases int    // searches per mutant, each from its own base seed; 0 means 20
	Seed  uint64 // first base seed, which the others follow consecutively; 0 means 1
	// Strategies has names of search strategies of sim/explore; "" or an empty list selects each scenario's own. The
	// first strategy determines the verdict.
	Strategies []string
	Schedules  int           // maximum number of schedules per base seed, at least 1; 0 means 1,000
	Timeout    time.Duration // for one process; 0 means 2 minutes
	Shrink     time.Duration // maximum time for shrinking each failure; 0 means no shrinking
	Parallel   int           // mutants judged concurrently, at least 1; 0 means 2: one is built while another runs

	// Resume names a file of results, by mutant and strategy, which is created if necessary. Results in the
	// file are not measured again, and new ones are appended. "" keeps nothing. A mutant is measured again if
	// its text, its base seeds or the maximum number of schedules has changed. A change of the program is not
	// detected: remove the file in that case.
	Resume string

	// Each, if set, is called with every result as it becomes available, one at a time.
	Each func(Result)
}

func (c Config) withDefaults() Config {
	defaults := Config{
		Root: ".", Package: "./scenarios", Test: "TestScenarios",
		Bases: 20, Seed: 1, Strategies: []string{""}, Schedules: 1000, Timeout: 2 * time.Minute, Parallel: 2,
		Each: func(Result) {},
	}
	if c.Root != "" {
		defaults.Root = c.Root
	}
	if c.Package != "" {
		defaults.Package = c.Package
	}
	if c.Test != "" {
		defaults.Test = c.Test
	}
	if c.Bases != 0 {
		defaults.Bases = c.Bases
	}
	if c.Seed != 0 {
		defaults.Seed = c.Seed
	}
	if len(c.Strategies) > 0 {
		defaults.Strategies = c.Strategies
	}
	defaults.Resume = c.Resume
	if c.Schedules != 0 {
		defaults.Schedules = c.Schedules
	}
	if c.Timeout != 0 {
		defaults.Timeout = c.Timeout
	}
	defaults.Shrink = c.Shrink
	if c.Parallel != 0 {
		defaults.Parallel = c.Parallel
	}
	if c.Each != nil {
		defaults.Each = c.Each
	}
	return defaults
}

func (c Config) validate() error {
	switch {
	case c.Bases < 1:
		return fmt.Errorf("mutate: Config.Bases is %d, must be at least 1", c.Bases)
	case c.Schedules < 1:
		return fmt.Errorf("mutate: Config.Schedules is %d, must be at least 1", c.Schedules)
	case c.Parallel < 1:
		return fmt.Errorf("mutate: Config.Parallel is %d, must be at least 1", c.Parallel)
	case c.Shrink < 0:
		return fmt.Errorf("mutate: Config.Shrink is %v, must not be negative", c.Shrink)
	case c.Shrink > 0 && c.Resume != "":
		return errors.New("mutate: Config.Shrink and Config.Resume exclude each other: shrinking is not kept")
	case c.Timeout < 0:
		return fmt.Errorf("mutate: Config.Timeout is %v, must not be negative", c.Timeout)
	}
	for i, name := range c.Strategies {
		if slices.Contains(c.Strategies[:i], name) {
			return fmt.Errorf("mutate: Config.Strategies has %q twice", name)
		}
	}
	return nil
}

// Run judges the mutants: it checks whether their scenarios or tests catch them. It runs several concurrently, and
// returns their results in the order of the mutants. Mutants that the same package judges share a binary, and the
// untouched program, which has no mutant, is built once per package. The error reports a failure of the runner itself,
// or why ctx ended; what is wrong with a mutant is in its result.
func Run(ctx context.Context, config Config, mutants []Mutant) ([]Result, error) {
	config = config.withDefaults()
	if err := config.validate(); err != nil {
		return nil, err
	}
	root, err := filepath.Abs(config.Root)
	if err != nil {
		return nil, fmt.Errorf("mutate: %w", err)
	}
	config.Root = root
	dir, err := os.MkdirTemp("", "mutants")
	if err != nil {
		return nil, fmt.Errorf("mutate: %w", err)
	}
	defer scratch.Remove(dir)
	kept, err := openKept(config.Resume)
	if err != nil {
		return nil, fmt.Errorf("mutate: %w", err)
	}
	r := &runner{
		Config: config, dir: dir, savedResults: kept, untouched: map[target]string{}, sound: map[string]int{},
	}
	return r.judgeAll(ctx, mutants)
}

// judgeAll judges the mutants, Config.Parallel at a time. It stops at the first error.
func (r *runner) judgeAll(ctx context.Context, mutants []Mutant) ([]Result, error) {
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	results := make([]Result, len(mutants))
	r.groups = r.groupByPackage(mutants)
	var next atomic.Int64
	var judges sync.WaitGroup
	for range r.Parallel {
		judges.Go(func() {
			for i := int(next.Add(1)) - 1; i < len(mutants) && ctx.Err() == nil; i = int(next.Add(1)) - 1 {
				result, err := r.judge(ctx, mutants[i])
				if err != nil {
					stop(fmt.Errorf("mutate: %s: %w", mutants[i].ID, err))
					return
				}
				results[i] = result
				r.report(result)
			}
		})
	}
	judges.Wait()
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	return results, nil
}

func (r *runner) report(result Result) {
	r.reportMutex.Lock()
	defer r.reportMutex.Unlock()
	r.Each(result)
}

// A runner holds the state that the mutants of one program share.
type runner struct {
	Config
	dir          string            // the temporary folder for binaries
	savedResults *kept             // the results from the file Config.Resume
	groups       map[target]*group // the mutants that share each test binary
	reportMutex  sync.Mutex        // held while Each is called

	buildMutex sync.Mutex        // held while the untouched program is built
	untouched  map[target]string // test binaries of the untouched program

	soundMutex sync.Mutex
	sound      map[string]int // check and base seed -> schedules that the untouched program has passed
}

// isSound reports whether the untouched program has passed the given number of schedules of a check, which is a
// scenario or a test with a base seed.
func (r *runner) isSound(check string, schedules int) bool {
	r.soundMutex.Lock()
	defer r.soundMutex.Unlock()
	return r.sound[check] >= schedules
}

func (r *runner) markSound(check string, schedules int) {
	r.soundMutex.Lock()
	defer r.soundMutex.Unlock()
	r.sound[check] = max(r.sound[check], schedules)
}

// judge applies, builds, vets and runs one mutant, unless all its results are known.
func (r *runner) judge(ctx context.Context, m Mutant) (Result, error) {
	result := Result{Mutant: m}
	if r.savedResults.hasAll(m, r.Config) {
		if m.Scenario == "" {
			result.Verdict = Caught
			return result, nil
		}
		return result, r.judgeByScenario(ctx, &result, program{})
	}
	if binary, found, err := r.sharedBinary(ctx, m); err != nil {
		return result, err
	} else if found {
		return result, r.judgeWith(ctx, &result, binary)
	}
	dir, err := os.MkdirTemp(r.dir, "mutant")
	if err != nil {
		return result, err
	}
	defer scratch.Remove(dir)
	binary := filepath.Join(dir, "mutant.test")
	overlay, err := m.Apply(r.Root, dir)
	if err == nil {
		err = r.build(ctx, r.targetOf(m), overlay, binary)
	}
	if err == nil {
		err = r.vet(ctx, m, overlay)
	}
	if ctx.Err() != nil {
		return result, context.Cause(ctx)
	}
	for cause, verdict := range map[error]Verdict{
		ErrDoesNotApply: NotApplying, errDoesNotBuild: NotBuilding, errDoesNotVet: NotVetting,
	} {
		if errors.Is(err, cause) {
			result.Verdict, result.Reason = verdict, err.Error()
			return result, nil
		}
	}
	if err != nil {
		return result, err
	}
	return result, r.judgeWith(ctx, &result, program{path: binary})
}

// judgeWith runs the scenario or the test that should catch the mutant.
func (r *runner) judgeWith(ctx context.Context, result *Result, binary program) error {
	if result.Mutant.Scenario == "" {
		return r.judgeByTest(ctx, result, binary)
	}
	return r.judgeByScenario(ctx, result, binary)
}

func (r *runner) packageOf(m Mutant) string {
	switch {
	case m.Test.Package != "":
		return m.Test.Package
	case m.Package != "":
		return m.Package
	}
	return r.Package
}

// untouchedBinary returns the test binary of a package of the untouched program.
func (r *runner) untouchedBinary(ctx context.Context, t target) (string, error) {
	r.buildMutex.Lock()
	defer r.buildMutex.Unlock()
	if binary, ok := r.untouched[t]; ok {
		return binary, nil
	}
	binary := filepath.Join(r.dir, strconv.Itoa(len(r.untouched))+".test")
	if err := r.build(ctx, t, "", binary); err != nil {
		return "", fmt.Errorf("the untouched program: %w", err)
	}
	r.untouched[t] = binary
	return binary, nil
}
