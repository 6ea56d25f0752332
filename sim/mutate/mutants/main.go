// Command mutants reintroduces known bugs, one at a time, and reports which of them the checks catch, and how
// soon.
//
//	go run ./sim/mutate/mutants                                run all mutants in testdata/mutants
//	go run ./sim/mutate/mutants -quick F5-merge-slot-by-slot   run one mutant, on few seeds
//	go run ./sim/mutate/mutants -score SCORE.md -resume FILE   write the results to a page; FILE keeps the progress
//	go run ./sim/mutate/mutants -against SCORE.md              run on few seeds, and compare with that page
//	go run ./sim/mutate/mutants -refresh                       propose edits for mutants that no longer apply
//
// It works for any module with a scenario test based on sim/simtest; -root, -dir, -package and -test say where
// to find things. A mutant is "blunt" if the first schedule of every search catches it, which proves nothing about
// the search. Exit codes: 0 all caught (blunt mutants are listed, but do not count as failures); 1 a mutant
// survived, was caught by another check than it names or much later than the page says, or no longer
// applies or builds; 2 invalid usage; 3 the runner itself failed.
//
//simvet:outside a command on a real machine
package main

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/mutate"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	code := run(ctx, os.Args[1:], os.Stdout, os.Stderr)
	stop()
	os.Exit(code)
}

// importPath is the argument for go run, in this module and in those that require it.
const importPath = "github.com/windtunnel/windtunnel/sim/mutate/mutants"

// options holds the values of the flags.
type options struct {
	config    mutate.Config
	dir       string // the folder of the mutants, relative to the root
	quick     bool
	scenarios bool // leave out the mutants that a test must catch
	refresh   bool
	score     string // the page to write
	against   string // the page to compare with
	ids       []string
}

func parse(args []string, stderr io.Writer) (o options, err error) {
	flags := flag.NewFlagSet("mutants", flag.ContinueOnError)
	flags.SetOutput(stderr)
	c := &o.config
	flags.StringVar(&c.Root, "root", ".", "folder of the program's go.mod")
	flags.StringVar(&o.dir, "dir", "testdata/mutants", "folder of the mutants, relative to the root")
	flags.StringVar(&c.Package, "package", "./scenarios", "the scenarios' test package, relative to the root")
	flags.StringVar(&c.Test, "test", "TestScenarios", "the test whose subtests are the scenarios")
	flags.IntVar(&c.Bases, "bases", 20, "base seeds a mutant")
	flags.IntVar(&c.Schedules, "schedules", 1000, "the most schedules a base seed")
	flags.Uint64Var(&c.Seed, "seed", 1, "the first base seed")
	strategies := flags.String("strategies", "",
		"how choices are made; the only value is random")
	flags.DurationVar(&c.Timeout, "timeout", 2*time.Minute, "the most time of one process")
	flags.BoolVar(&o.quick, "quick", false, fmt.Sprintf("%d base seeds", mutate.QuickBases))
	flags.BoolVar(&o.scenarios, "scenarios", false, "only the mutants that a scenario must catch")
	flags.DurationVar(&c.Shrink, "shrink", 0, "shrink each failure for so long, and say how small they got")
	flags.StringVar(&c.Resume, "resume", "", "file of what has been measured: it is not measured again")
	flags.StringVar(&o.score, "score", "", "write the result to this page")
	flags.StringVar(&o.against, "against", "",
		"judge quickly, and compare with this page; what looks bad is judged again on all base seeds")
	flags.BoolVar(&o.refresh, "refresh", false,
		"rewrite the files of mutants that no longer apply, for review")
	flags.Usage = func() {
		fmt.Fprintln(stderr, "usage: mutants [flags] [ID...]")
		flags.PrintDefaults()
	}
	if err := flags.Parse(args); err != nil {
		return o, err
	}
	if *strategies != "" {
		c.Strategies = strings.Split(*strategies, ",")
	}
	for _, name := range c.Strategies {
		if _, err := explore.StrategyNamed(name); err != nil {
			fmt.Fprintln(stderr, "mutants: -strategies:", err)
			return o, err
		}
	}
	if o.quick {
		c.Bases = mutate.QuickBases
	}
	c.Each = func(r mutate.Result) { fmt.Fprintf(stderr, "%s: %s\n", r.Mutant.ID, r.Verdict) }
	o.ids = flags.Args()
	if o.quick && o.against != "" {
		err = errors.New(
			"mutants: -against is quick by itself, and needs its base seeds where something looks bad")
		fmt.Fprintln(stderr, err)
	}
	return o, err
}

func run(ctx context.Context, args []string, out, stderr io.Writer) int {
	o, err := parse(args, stderr)
	if err != nil {
		return 2
	}
	folder := filepath.Join(o.config.Root, filepath.FromSlash(o.dir))
	mutants, err := load(folder, o.ids, o.scenarios)
	if err != nil {
		fmt.Fprintln(stderr, err)
		return 2
	}
	if o.refresh {
		return propose(o.config.Root, folder, mutants, out, stderr)
	}
	if o.against != "" {
		return compare(ctx, o, mutants, out, stderr)
	}
	results, err := mutate.Run(ctx, o.config, mutants)
	if err != nil {
		fmt.Fprintln(stderr, err)
		return 3
	}
	if o.config.Shrink > 0 {
		if err := mutate.WriteShrinking(out, results); err != nil {
			fmt.Fprintln(stderr, err)
			return 3
		}
		fmt.Fprintln(out)
	}
	if o.score != "" {
		command := "go run " + importPath + " " + strings.Join(args, " ")
		if err := writeScore(o.score, results, command); err != nil {
			fmt.Fprintln(stderr, err)
			return 3
		}
	}
	return conclude(results, out, stderr)
}

func writeScore(name string, results []mutate.Result, command string) error {
	var page bytes.Buffer
	if err := mutate.WriteScore(&page, results, command); err != nil {
		return err
	}
	return os.WriteFile(name, page.Bytes(), 0o644)
}

// compare judges the mutants quickly, against a page that was written earlier.
func compare(ctx context.Context, o options, mutants []mutate.Mutant, out, stderr io.Writer) int {
	page, err := os.Open(o.against)
	if err != nil {
		fmt.Fprintf(stderr, "mutants: nothing to compare with: %v; -score writes such a page\n", err)
		return 2
	}
	defer page.Close()
	record, err := mutate.ReadRecord(page)
	if err != nil {
		fmt.Fprintf(stderr, "mutants: %s: %v\n", o.against, err)
		return 2
	}
	results, err := mutate.RunAgainst(ctx, o.config, mutants, record)
	if err != nil {
		fmt.Fprintln(stderr, err)
		return 3
	}
	code := conclude(results, out, stderr)
	if len(o.ids) == 0 {
		for _, sentence := range record.Stale(mutants) {
			fmt.Fprintf(out, "%s is stale: %s: regenerate it (make score)\n", o.against, sentence)
		}
	}
	return code
}

// load reads the mutants with the given ids, or all if there are none.
func load(folder string, ids []string, onlyScenarios bool) ([]mutate.Mutant, error) {
	mutants, err := mutate.Load(folder)
	if err != nil {
		return nil, err
	}
	for _, id := range ids {
		if !slices.ContainsFunc(mutants, func(m mutate.Mutant) bool { return m.ID == id }) {
			return nil, fmt.Errorf("mutants: no %s in %s", id, folder)
		}
	}
	mutants = slices.DeleteFunc(mutants, func(m mutate.Mutant) bool {
		return len(ids) > 0 && !slices.Contains(ids, m.ID) || onlyScenarios && m.Scenario == ""
	})
	if len(mutants) == 0 {
		return nil, fmt.Errorf("mutants: none in %s", folder)
	}
	return mutants, nil
}

func conclude(results []mutate.Result, out, stderr io.Writer) int {
	if err := mutate.WriteScoreboard(out, results); err != nil {
		fmt.Fprintln(stderr, err)
		return 3
	}
	counts := map[mutate.Verdict]int{}
	good := true
	for _, r := range results {
		counts[r.Verdict]++
		good = good && r.Good()
	}
	fmt.Fprintf(out, "\n%d of %d caught, %d blunt\n",
		counts[mutate.Caught], len(results), counts[mutate.Blunt])
	if !good {
		return 1
	}
	return 0
}

// propose rewrites the files of mutants that no longer apply. The user must review the changes.
func propose(root, folder string, mutants []mutate.Mutant, out, stderr io.Writer) int {
	code := 0
	for _, m := range mutants {
		proposal, changed, err := m.Refresh(root)
		if err != nil {
			fmt.Fprintln(stderr, err)
			code = 1
			continue
		}
		if !changed {
			continue
		}
		name := filepath.Join(folder, m.ID+".txtar")
		if err := os.WriteFile(name, proposal.Format(), 0o644); err != nil {
			fmt.Fprintln(stderr, err)
			return 3
		}
		fmt.Fprintf(out, "%s: rewritten: read the difference, and fit its new text\n", name)
	}
	return code
}
