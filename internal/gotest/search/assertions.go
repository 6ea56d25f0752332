package search

import (
	"github.com/windtunnel/windtunnel/internal/abi/assertions"
	"github.com/windtunnel/windtunnel/internal/gotest"
)

// countAssertions returns how often each assertion of a search has held, with those in the source that never ran.
func countAssertions(
	tally *assertions.Tally, binaries *assertions.Binaries, packages []gotest.Package,
) ([]assertions.Count, error) {
	var tests []string
	for _, p := range packages {
		if p.Binary != "" {
			tests = append(tests, p.Binary)
		}
	}
	declared, err := binaries.Declared(tests...)
	counts := tally.Counts(declared)
	for i, c := range counts {
		for _, p := range packages { // those of a workspace have several modules
			counts[i].File = p.Relative(c.File)
			if counts[i].File != c.File {
				break
			}
		}
	}
	return counts, err
}
