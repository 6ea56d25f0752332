package main

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/simlib/db/equivalence"
)

func TestIgnoreIsAdvisedOnlyForWhatItCanName(t *testing.T) {
	for table, want := range map[string]string{
		"": "make that deterministic$", "audit": "--ignore$", equivalence.ReadsTable: "--ignore step:NAME$",
	} {
		mismatches := []equivalence.Mismatch{{Differences: []equivalence.Difference{{Table: table}}}}
		require.Regexp(t, want, whyUnjudged(equivalence.Verdict{Finding: equivalence.Unstable, Mismatches: mismatches}))
	}
}
