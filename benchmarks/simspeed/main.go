// Command simspeed compares `windtunnel sim` of this checkout with that of another one: the CPU time of a run of the
// scenarios that both have, and the CPU time until each of their mutants is caught.
//
//	go run ./simspeed -against DIR            runs and mutants
//	go run ./simspeed -against DIR -bases 0   only runs
//
// The two take turns for each scenario, so a machine whose speed varies slows down both. The time of a mutant is the
// mean number of runs that it survives, times the time of a run of its scenario. The numbers of runs are kept in -out:
// remove that folder after a change.
package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"runtime"
	"slices"
	"sync"

	"github.com/windtunnel/windtunnel/benchmarks/machine"
	"github.com/windtunnel/windtunnel/scenarios"
)

// settings are the flags.
type settings struct {
	against, out string
	seeds, bases int
}

func main() {
	var s settings
	flag.StringVar(&s.against, "against", "", "another checkout of windtunnel")
	flag.StringVar(&s.out, "out", "../out/simspeed", "folder of commands and results")
	flag.IntVar(&s.seeds, "seeds", 64, "runs of each scenario")
	flag.IntVar(&s.bases, "bases", 10, "base seeds of each mutant; 0 for none")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	err := s.compare(ctx)
	stop()
	if err != nil {
		fmt.Fprintf(os.Stderr, "simspeed: %v\n", err)
		os.Exit(1)
	}
}

func (s settings) compare(ctx context.Context) error {
	if s.against == "" || s.seeds < 1 || s.bases < 0 {
		return errors.New("-against must name a folder, -seeds must be positive, and -bases must not be negative")
	}
	other, err := build(ctx, s.against, filepath.Join(s.out, "other"))
	if err != nil {
		return err
	}
	this, err := build(ctx, "..", filepath.Join(s.out, "this"))
	if err != nil {
		return err
	}
	fmt.Printf("%s\n\n", machine.Describe())
	runs, err := timeRuns(ctx, other, this, s.seeds)
	if err != nil {
		return err
	}
	fmt.Print(table("a run of each scenario", s.against, runs))
	if s.bases == 0 {
		return nil
	}
	caught, err := timeMutants(ctx, other, this, runs, s.bases)
	if err != nil {
		return err
	}
	fmt.Print("\n", table("until each mutant is caught", s.against, caught))
	return nil
}

// timeRuns returns the CPU time of a run of each scenario that both checkouts have. It keeps all cores busy, as a
// search does. Each scenario has a base seed of its own: with one for all, they would take the same rare branches.
func timeRuns(ctx context.Context, other, this checkout, seeds int) ([]row, error) {
	all := scenarios.All()
	runs, errs := make([]row, len(all)), make([]error, len(all))
	cores := make(chan struct{}, runtime.GOMAXPROCS(0))
	var group sync.WaitGroup
	for i, scenario := range all {
		cores <- struct{}{}
		group.Go(func() {
			defer func() { <-cores }()
			before, err := other.timeRun(ctx, scenario.ID, 1+i, seeds)
			if !errors.Is(err, errNoScenario) {
				now, thisErr := this.timeRun(ctx, scenario.ID, 1+i, seeds)
				runs[i], errs[i] = row{scenario.ID, before, now}, cmp.Or(err, thisErr)
			}
		})
	}
	group.Wait()
	return slices.DeleteFunc(runs, func(r row) bool { return r.name == "" }), cmp.Or(errs...)
}
