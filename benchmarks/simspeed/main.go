// Command simspeed compares `windtunnel sim` of this checkout with that of another one: the CPU time of a run of the
// scenarios that both have, and the CPU time until each of their mutants is caught.
//
//	go run ./simspeed -against DIR            runs and mutants
//	go run ./simspeed -against DIR -bases 0   only runs
//
// The two take turns for each scenario, so a machine whose speed varies slows down both. The time of a mutant is the
// mean number of runs that it survives, times the time of a run of its scenario. Both vary by chance, so a mutant that
// is not caught twice as soon is measured again, with five times the runs and base seeds. The numbers of runs are kept
// in -out: remove that folder after a change.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"slices"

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
	other.mayFail = true
	this, err := build(ctx, "..", filepath.Join(s.out, "this"))
	if err != nil {
		return err
	}
	fmt.Printf("%s\n\n", machine.Describe())
	both := pair{other, this}
	var all []string
	for _, scenario := range scenarios.All() {
		all = append(all, scenario.ID)
	}
	runs, err := both.timeRuns(ctx, all, s.seeds, 1)
	if err != nil {
		return err
	}
	fmt.Print(table("a run of each scenario", s.against, runs))
	if s.bases == 0 {
		return nil
	}
	caught, err := s.timeAllMutants(ctx, both, runs)
	if err != nil {
		return err
	}
	fmt.Print("\n", table("until each mutant is caught", s.against, caught))
	return nil
}

// timeAllMutants returns the CPU time until each mutant is caught that both checkouts have.
func (s settings) timeAllMutants(ctx context.Context, both pair, runs []row) ([]row, error) {
	const clearRatio, more = 2, 5
	mutants, err := both.mutants(runs)
	if err != nil {
		return nil, err
	}
	first, err := both.timeMutants(ctx, mutants, runs, s.bases)
	if err != nil {
		return nil, err
	}
	decided := slices.DeleteFunc(first, func(r row) bool { return r.ratio() < clearRatio })
	mutants = slices.DeleteFunc(mutants, func(m mutant) bool { return find(decided, m.id).name != "" })
	if runs, err = both.timeRuns(ctx, scenariosOf(mutants), s.seeds, more); err != nil {
		return nil, err
	}
	again, err := both.timeMutants(ctx, mutants, runs, more*s.bases)
	return slices.Concat(decided, again), err
}
