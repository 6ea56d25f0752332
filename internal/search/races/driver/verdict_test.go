package main

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/simlib/db/equivalence"
)

// If two serial runs differ, the message suggests --ignore for a table or for a step's read. A difference without a
// table is in a response, which --ignore cannot name.
func TestIgnoreFlagIsSuggestedOnlyIfItCanExcludeTheDifference(t *testing.T) {
	for table, want := range map[string]string{
		"": "make that deterministic$", "audit": "--ignore$", equivalence.ReadsTable: "--ignore step:NAME$",
	} {
		mismatches := []equivalence.Mismatch{{Differences: []equivalence.Difference{{Table: table}}}}
		require.Regexp(t, want, whyUnjudged(equivalence.Verdict{Finding: equivalence.Unstable, Mismatches: mismatches}))
	}
}
