package scenarios_test

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/search/demo"
	"github.com/windtunnel/windtunnel/scenarios"
	"github.com/windtunnel/windtunnel/sim/mutate"
)

// The project began with nine faults, which were found by tracing another control plane by hand. demo.Faults maps each
// to its scenario, its mutants and the invariants that they break. This file checks that map, fault by fault:
//
//	F1, F2  the push loop could not list jobs with pending statistics, nor take a job's closed windows
//	F3      the manager could not record progress
//	F4      the backpressure level was read before a sleep and used after it
//	F5      a reader saw a half-merged CRDT
//	F6      late statistics were dropped silently
//	F7      a slow callback blocked other jobs
//	F8      duplicate results overwrote each other unnoticed
//	F9      a result arrived in the middle of an aggregation
//
// That the real code passes each scenario is checked by TestScenarios. That each mutant fails needs a build: the first
// one of each fault is run by `windtunnel demo all`, and all of them by `go run ./sim/mutate/mutants`.
func TestNineFaults(t *testing.T) {
	mutants, err := mutate.Load("../testdata/mutants")
	require.NoError(t, err)
	page, err := os.ReadFile("../docs/simulation/nine-faults.md")
	require.NoError(t, err)
	all, faults := scenarios.All(), demo.Faults()
	require.Len(t, faults, 9)

	for n, fault := range faults {
		t.Run(fault.Name, func(t *testing.T) {
			require.Equal(t, fmt.Sprintf("F%d", n+1), fault.Name)
			require.Equal(t, n < 3, fault.Analogue, "F1 to F3 were missing methods")

			at := slices.IndexFunc(all, func(s *scenarios.Scenario) bool { return s.ID == fault.Scenario })
			require.GreaterOrEqual(t, at, 0, "there is no scenario %s", fault.Scenario)
			require.Contains(t, all[at].Invariants, fault.Mutants[0].Invariant, "the scenario is made for it")

			var onDisk []demo.Mutant
			for _, m := range mutants {
				if !strings.HasPrefix(m.ID, fault.Name+"-") {
					continue
				}
				onDisk = append(onDisk, demo.Mutant{ID: m.ID, Invariant: m.Invariant})
				require.Equal(t, fault.Scenario, m.Scenario, m.ID)
				require.Contains(t, scenarios.InvariantNames(), m.Invariant, m.ID)
				_, err := m.Apply("..", t.TempDir())
				require.NoError(t, err)
			}
			require.ElementsMatch(t, fault.Mutants, onDisk, "the table and testdata/mutants differ")
			require.Contains(t, string(page), manualRow(fault), "docs/simulation/nine-faults.md lacks this row")
		})
	}
}

// manualRow returns the row of a fault in the table of the manual.
func manualRow(fault demo.Fault) string {
	var invariants, links []string
	for _, m := range fault.Mutants {
		invariants = append(invariants, m.Invariant)
		links = append(links,
			fmt.Sprintf("[%s](../../testdata/mutants/%s.txtar)", strings.TrimPrefix(m.ID, fault.Name+"-"), m.ID))
	}
	return fmt.Sprintf("| %s | %s | `%s` | %s | %s |\n", fault.Name, fault.Title, fault.Scenario,
		strings.Join(slices.Compact(invariants), "; "), strings.Join(links, ", "))
}
