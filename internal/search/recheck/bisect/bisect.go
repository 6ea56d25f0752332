package bisect

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"path"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/process/group"
	"github.com/windtunnel/windtunnel/internal/search/recheck"
	"github.com/windtunnel/windtunnel/internal/simlib/findings/settings"
)

const (
	// confirmations is the number of further searches of the commit that git bisect has named, and of each of its
	// parents.
	confirmations = 5
	// maxChance is the probability of a coincidence up to which a result counts as sure.
	maxChance = 0.05
)

// Bisection looks for the commit that introduced a failure, in the repository of the working directory.
type Bisection struct {
	Plan                // how each commit is tested
	Good, Bad string    // commits, in any form that git accepts
	Step      []string  // the command that runs the function Step, without its arguments FOLDER SEARCH
	Progress  io.Writer // gets a line for each search of a commit

	folder string // has the plan and the work tree
	tree   tree
}

// Result is the commit that introduced a failure.
type Result struct {
	Commits []string // hash and subject; several if git had to skip commits that cannot be tested
	Found   int      // searches of the commit that had the failure
	Clean   int      // searches of a parent, none of which had the failure; the fewest of any parent
	// Caveats are the doubts, such as other failures or skipped tests, that apply to the searches of the parents but
	// not to the searches of the commit. If there are any, the commit may only have changed how the bug shows.
	Caveats recheck.Caveats
	// EditsTests reports that the commit changes test files that may belong to the failure.
	EditsTests bool
}

// Chance returns the probability that only searches of the commit have the failure if its parent is just as likely to
// fail: the one-sided p-value of Fisher's exact test.
func (r Result) Chance() float64 {
	chance := 1.0
	for i := range r.Found {
		chance *= float64(confirmations-i) / float64(confirmations+r.Clean-i)
	}
	return chance
}

// Sure reports whether the result is a single commit, without caveats, and unlikely to be a coincidence. A
// search of a parent that has no verdict may have had the failure.
func (r Result) Sure() bool {
	return len(r.Commits) == 1 && r.Caveats.None() && r.Clean == confirmations && r.Chance() <= maxChance
}

func (r Result) String() string {
	if len(r.Commits) > 1 {
		return "not sure: commits were skipped, and one of these introduced the failure:\n  " +
			strings.Join(r.Commits, "\n  ") + "\n"
	}
	if !r.Caveats.None() {
		return fmt.Sprintf("first bad commit: %s\nnot sure: before it, %v; the commit may only have changed how "+
			"an earlier bug shows\n", r.Commits[0], r.Caveats)
	}
	verdict, advice := "sure", ""
	if r.Clean < confirmations {
		verdict, advice = "not sure", fmt.Sprintf("; %d more before it had no verdict", confirmations-r.Clean)
	} else if !r.Sure() {
		verdict, advice = "not sure", "; use more --seeds"
	}
	if r.EditsTests {
		advice += "\nnot checked: whether the commit's edit of the test files only exposes an earlier bug " +
			"(search its parent with these test files)"
	}
	return fmt.Sprintf("first bad commit: %s\n%s: %d of %d new searches fail there, and 0 of %d before it; if the bug "+
		"came earlier, the chance of that would be %.1f%%%s\n",
		r.Commits[0], verdict, r.Found, confirmations, r.Clean, 100*r.Chance(), advice)
}

// Run bisects in a temporary work tree, which it removes. The user's work tree is not changed.
func (b Bisection) Run(ctx context.Context) (result Result, err error) {
	good, badGood := userTree.resolve(ctx, b.Good)
	bad, badBad := userTree.resolve(ctx, b.Bad)
	if err := errors.Join(badGood, badBad); err != nil {
		return Result{}, exitcode.With(exitcode.Usage, err)
	}
	if good == bad || !userTree.isAncestor(ctx, good, bad) {
		return Result{}, exitcode.With(exitcode.Usage, fmt.Errorf("%s must be an ancestor of %s", b.Good, b.Bad))
	}
	err = inWorkTree(ctx, bad, func(folder, prefix string) error {
		b.folder, b.tree, b.Prefix = folder, tree(filepath.Join(folder, treeFolder)), prefix
		result, err = b.run(ctx, good, bad)
		return err
	})
	return result, err
}

func (b Bisection) run(ctx context.Context, good, bad string) (Result, error) {
	err := errors.Join(store(b.folder, planFile, &b.Plan), store(b.folder, caveatsFile, &recheck.Caveats{}))
	if err != nil {
		return Result{}, err
	}
	if err := b.expect(ctx, bad, b.Bad, fails); err != nil {
		return Result{}, err
	}
	if err := b.expect(ctx, good, b.Good, passes); err != nil {
		return Result{}, err
	}
	return b.between(ctx, good, bad)
}

// expect returns an error unless a commit has the verdict that the user has claimed.
func (b Bisection) expect(ctx context.Context, commit, name string, want verdict) error {
	got, err := b.try(ctx, commit, 0)
	switch {
	case err != nil || got == want:
		return err
	case got == untestable:
		return fmt.Errorf("%s cannot be tested: name a commit that builds, and whose test runs and mostly passes", name)
	case got == fails:
		return fmt.Errorf("%s has the failure, too: name an earlier commit", name)
	}
	return fmt.Errorf("%s does not have the failure: name the commit in which it was found, or use more --seeds", name)
}

// between runs git bisect between two commits. A search may miss the failure, so between then searches the parents of
// the commit that git names. If a parent fails, it bisects again up to that parent.
func (b Bisection) between(ctx context.Context, good, bad string) (Result, error) {
	for round := 0; ; round++ {
		commits, err := b.bisect(ctx, good, bad)
		if err != nil {
			return Result{}, err
		}
		var r Result
		for _, commit := range commits {
			r.Commits = append(r.Commits, b.tree.describe(ctx, commit))
		}
		if len(commits) > 1 {
			return r, nil
		}
		first := 1 + round*confirmations // the number of this round's first search, which selects a new seed
		var before searches
		if bad, before, err = b.searchParents(ctx, commits[0], first); err != nil {
			return Result{}, err
		}
		if bad == "" {
			at, err := b.search(ctx, commits[0], first)
			r.Found, r.Clean, r.Caveats = at.found, before.clean, before.caveats.Without(at.caveats)
			if err == nil {
				r.EditsTests, err = b.editsTests(ctx, commits[0])
			}
			return r, err
		}
		if b.tree.isAncestor(ctx, bad, good) {
			return Result{}, fmt.Errorf("%s has the failure, and is not newer than %s: name an earlier commit",
				b.tree.describe(ctx, bad), b.Good)
		}
		if !b.tree.isAncestor(ctx, good, bad) { // bad is on a branch that forked before good
			if good, err = b.tree.git(ctx, "merge-base", good, bad); err != nil {
				return Result{}, err
			}
		}
	}
}

// editsTests returns Result.EditsTests. If the failure file does not name the folder of its package, any test file
// counts.
func (b Bisection) editsTests(ctx context.Context, commit string) (bool, error) {
	pattern := path.Join("**", settings.Read(b.File.Config).TestFiles.Folder, "*_test.go")
	edited, err := b.tree.git(ctx, "diff", "--name-only", commit+"^", commit, "--", ":(glob)"+pattern)
	return edited != "", err
}

// bisect runs git bisect, and returns the commits that may be the first bad commit.
func (b Bisection) bisect(ctx context.Context, good, bad string) ([]string, error) {
	if _, err := b.tree.git(ctx, "bisect", "start", bad, good, "--"); err != nil {
		return nil, err
	}
	commits, err := b.tree.candidates(ctx)
	if err != nil || len(commits) == 1 {
		return commits, err
	}
	run := b.tree.command(ctx, append([]string{"bisect", "run"}, b.stepArgs(0)...)...)
	run.Stderr = b.Progress
	var exited *exec.ExitError
	const onlySkippedLeft = 2
	if err := group.Run(run); err != nil && (!errors.As(err, &exited) || exited.ExitCode() != onlySkippedLeft) {
		return nil, fmt.Errorf("git bisect run: %w", err)
	}
	return b.tree.candidates(ctx)
}

// searches sums up the confirming searches of a commit.
type searches struct {
	found, clean int // the numbers of searches with and without the failure
	caveats      recheck.Caveats
}

// searchParents searches the parents of a commit, and returns the first parent that has the failure. If there is none,
// it returns the fewest clean searches of any parent, and the caveats of all parents.
func (b Bisection) searchParents(ctx context.Context, commit string, first int) (failing string, _ searches, _ error) {
	parents, err := b.tree.git(ctx, "rev-parse", commit+"^@")
	if err != nil {
		return "", searches{}, err
	}
	all := searches{clean: confirmations}
	for parent := range strings.FieldsSeq(parents) {
		one, err := b.search(ctx, parent, first)
		if err != nil || one.found > 0 {
			return parent, one, err
		}
		all.clean, all.caveats = min(all.clean, one.clean), all.caveats.Plus(one.caveats)
	}
	return "", all, nil
}

// search runs the confirming searches of a commit, which are numbered from first.
func (b Bisection) search(ctx context.Context, commit string, first int) (s searches, _ error) {
	counts := map[verdict]int{}
	for i := range confirmations {
		got, err := b.try(ctx, commit, first+i)
		var caveats recheck.Caveats
		if err == nil {
			err = load(b.folder, caveatsFile, &caveats)
		}
		if err != nil {
			return s, err
		}
		counts[got]++
		s.caveats = s.caveats.Plus(caveats)
	}
	s.found, s.clean = counts[fails], counts[passes]
	return s, nil
}

func (b Bisection) stepArgs(search int) []string {
	return append(b.Step[:len(b.Step):len(b.Step)], b.folder, strconv.Itoa(search))
}

// try checks out a commit, and searches it once with the command b.Step.
func (b Bisection) try(ctx context.Context, commit string, search int) (verdict, error) {
	if _, err := b.tree.git(ctx, "checkout", "--quiet", "--force", "--detach", commit); err != nil {
		return 0, err
	}
	args := b.stepArgs(search)
	step := exec.CommandContext(ctx, args[0], args[1:]...)
	step.Dir, step.Env, step.Stderr = string(b.tree), environment(), b.Progress
	err := group.Run(step)
	if step.ProcessState != nil {
		if got := verdict(step.ProcessState.ExitCode()); got == passes || got == fails || got == untestable {
			return got, ctx.Err()
		}
	}
	return 0, fmt.Errorf("test %s: %w", b.tree.describe(ctx, commit), err)
}
