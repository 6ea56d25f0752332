// Command mutsample measures how many mechanical mutants of some packages their tests catch.
//
//	go run ./internal/dev/mutsample -seed 2 -also ./scenarios ./core/gate/... ./core/worker
//
// A mutant negates one condition or drops one statement. The command draws a sample of all such mutants, and compiles
// it into one test binary for each package, in which a variable of the environment switches one mutant on (mutant
// schemata). It runs every test once without a mutant, to learn which mutants the test reaches. Then it runs, for each
// mutant, only the tests that reach it, the cheapest first, until one fails, crashes or exceeds three times its CPU
// time. Tools that compile each mutant and run all tests for it take hours for the same sample.
//
// It prints a line for each mutant, and the totals. A survivor may be equivalent to the original program; only reading
// it tells. Package sim/mutate is for the other kind of mutant: known bugs that are written by hand.
//
// The exit code is 0 if the sample was measured, whatever its score, and 1 otherwise.
//
//simvet:outside a command on a real machine
package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"runtime"
	"slices"
	"strings"
	"sync"

	"github.com/windtunnel/windtunnel/internal/base/scratch"
)

type options struct {
	root       string
	mutated    []string // patterns of packages
	alsoTested []string // patterns of further packages whose tests run
	seed       uint64
	size       int
	parallel   int
}

func main() {
	var o options
	flag.StringVar(&o.root, "root", ".", "the folder of the module")
	flag.Uint64Var(&o.seed, "seed", 1, "the seed of the sample")
	flag.IntVar(&o.size, "n", 100, "the number of mutants")
	flag.IntVar(&o.parallel, "parallel", runtime.GOMAXPROCS(0), "the number of mutants that are judged at a time")
	also := flag.String("also", "", "further packages whose tests run, with spaces between")
	flag.Parse()
	o.mutated, o.alsoTested = flag.Args(), strings.Fields(*also)
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	err := run(ctx, o, os.Stdout)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "mutsample:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, o options, out io.Writer) error {
	if len(o.mutated) == 0 || o.size < 1 || o.parallel < 1 {
		return errors.New("name at least one package, and give -n and -parallel a value of at least 1")
	}
	mutated, err := listPackages(ctx, o.root, o.mutated)
	if err != nil {
		return err
	}
	files, err := readSources(mutated)
	if err != nil {
		return err
	}
	var all []mutant
	for _, f := range files {
		found, err := findMutants(f.name, f.source)
		if err != nil {
			return err
		}
		all = append(all, found...)
	}
	mutants := sample(all, o.seed, o.size)
	fmt.Fprintf(out, "%d of %d mutants, seed %d\n", len(mutants), len(all), o.seed)

	dir, err := os.MkdirTemp("", "mutsample")
	if err != nil {
		return err
	}
	defer scratch.Remove(dir)
	overlay, err := writeOverlay(dir, files, mutants)
	if err != nil {
		return err
	}
	suites, err := buildSuites(ctx, o, dir, overlay)
	if err != nil {
		return err
	}
	return judgeAll(ctx, suites, mutants, o.parallel, out)
}

// buildSuites returns a suite for each of the packages that has tests.
func buildSuites(ctx context.Context, o options, dir, overlay string) ([]*suite, error) {
	packages, err := listPackages(ctx, o.root, slices.Concat(o.alsoTested, o.mutated))
	if err != nil {
		return nil, err
	}
	packages = slices.DeleteFunc(packages, goPackage.lacksTests)
	suites := make([]*suite, len(packages))
	return suites, forEach(len(packages), o.parallel, func(i int) (err error) {
		suites[i], err = buildSuite(ctx, packages[i], dir, overlay)
		return err
	})
}

// judgeAll prints the outcome of each mutant as soon as it is known, and then the totals.
func judgeAll(ctx context.Context, suites []*suite, mutants []mutant, parallel int, out io.Writer) error {
	var lock sync.Mutex // guards totals and out
	totals := map[outcome]int{}
	err := forEach(len(mutants), parallel, func(i int) error {
		result, by, err := judge(ctx, suites, i)
		if err != nil {
			return err
		}
		lock.Lock()
		defer lock.Unlock()
		totals[result]++
		if by != "" {
			by = "  (by " + by + ")"
		}
		fmt.Fprintf(out, "%-9s %v%s\n", result, mutants[i], by)
		return nil
	})
	if err != nil {
		return err
	}
	fmt.Fprintf(out, "%d caught, %d survived, %d unreached\n", totals[caught], totals[survived], totals[unreached])
	return nil
}

// forEach calls f for 0 to n-1, at most parallel calls at a time, and returns the error of the lowest index.
func forEach(n, parallel int, f func(i int) error) error {
	errs := make([]error, n)
	slots := make(chan struct{}, parallel)
	var group sync.WaitGroup
	for i := range n {
		slots <- struct{}{}
		group.Go(func() {
			errs[i] = f(i)
			<-slots
		})
	}
	group.Wait()
	return cmp.Or(errs...)
}
