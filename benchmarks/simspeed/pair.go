package main

import (
	"cmp"
	"context"
	"errors"
	"runtime"
	"slices"
	"sync"
	"time"

	"github.com/windtunnel/windtunnel/sim/mutate"
)

// pair is the two checkouts that are compared.
type pair struct{ other, this checkout }

// timeRuns returns the CPU time of a run of those scenarios that both checkouts have. It keeps all cores busy, as a
// search does. Each scenario has base seeds of its own: with one for all, they would take the same rare branches.
func (p pair) timeRuns(ctx context.Context, scenarios []string, seeds, turns int) ([]row, error) {
	runs, errs := make([]row, len(scenarios)), make([]error, len(scenarios))
	cores := make(chan struct{}, runtime.GOMAXPROCS(0))
	var group sync.WaitGroup
	for i, scenario := range scenarios {
		cores <- struct{}{}
		group.Go(func() {
			defer func() { <-cores }()
			runs[i], errs[i] = p.timeRun(ctx, scenario, 1+i*turns, seeds, turns)
		})
	}
	group.Wait()
	return slices.DeleteFunc(runs, func(r row) bool { return r.name == "" }), cmp.Or(errs...)
}

// timeRun returns the mean CPU time of a run of a scenario. The row is zero if the other checkout lacks the scenario.
// In each turn, both checkouts search it from the next base seed.
func (p pair) timeRun(ctx context.Context, scenario string, base, seeds, turns int) (row, error) {
	mean := row{name: scenario}
	for turn := range turns {
		before, err := p.other.timeRun(ctx, scenario, base+turn, seeds)
		if errors.Is(err, errNoScenario) {
			return row{}, nil
		}
		now, thisErr := p.this.timeRun(ctx, scenario, base+turn, seeds)
		if err := cmp.Or(err, thisErr); err != nil {
			return row{}, err
		}
		mean.before += before / time.Duration(turns)
		mean.now += now / time.Duration(turns)
	}
	return mean, nil
}

// mutant is a mutant that both checkouts have, with the scenario that catches it in each.
type mutant struct{ id, before, now string }

// mutants returns the mutants that both checkouts have for one of some scenarios.
func (p pair) mutants(scenarios []row) ([]mutant, error) {
	theirs, theirErr := p.other.mutants()
	ours, err := p.this.mutants()
	var common []mutant
	for _, m := range ours {
		at := slices.IndexFunc(theirs, func(their mutate.Mutant) bool { return their.ID == m.ID })
		if at >= 0 && find(scenarios, theirs[at].Scenario).name != "" && find(scenarios, m.Scenario).name != "" {
			common = append(common, mutant{m.ID, theirs[at].Scenario, m.Scenario})
		}
	}
	return common, errors.Join(theirErr, err)
}

func scenariosOf(mutants []mutant) (scenarios []string) {
	for _, m := range mutants {
		scenarios = append(scenarios, m.before, m.now)
	}
	slices.Sort(scenarios)
	return slices.Compact(scenarios)
}

// timeMutants returns the CPU time until each of some mutants is caught, given that of a run of their scenarios.
func (p pair) timeMutants(ctx context.Context, mutants []mutant, runs []row, bases int) ([]row, error) {
	if len(mutants) == 0 {
		return nil, nil // without ids, the command would run all
	}
	var ids []string
	for _, m := range mutants {
		ids = append(ids, m.id)
	}
	before, theirErr := p.other.survival(ctx, ids, bases)
	now, err := p.this.survival(ctx, ids, bases)
	var rows []row
	for _, m := range mutants {
		rows = append(rows, row{
			name:   m.id,
			before: time.Duration(float64(find(runs, m.before).before) * before[m.id]),
			now:    time.Duration(float64(find(runs, m.now).now) * now[m.id]),
		})
	}
	return rows, errors.Join(theirErr, err)
}
