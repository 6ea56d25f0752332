package mutate

import (
	"fmt"
	"io"
	"time"
)

// Shrinking describes how a failure was shrunk, as reported by sim/simtest.
type Shrinking struct {
	Before       int   `json:"before"`     // number of non-default choices
	After        int   `json:"after"`      // number of non-default choices that are left
	Unverified   int   `json:"unverified"` // remaining choices that there was no time to verify as necessary
	Runs         int   `json:"runs"`
	Milliseconds int64 `json:"ms"`
}

// WriteShrinking prints, as a Markdown table, how small the failures of mutants became. For each mutant it
// shows the failure of the first base seed that caught it. Config.Shrink must have been set.
func WriteShrinking(w io.Writer, results []Result) error {
	fmt.Fprintln(w, "| mutant | scenario | choices before | after | not verified | runs | time |")
	fmt.Fprintln(w, "|---|---|---|---|---|---|---|")
	for _, r := range results {
		if len(r.Shrunk) == 0 {
			continue
		}
		s := r.Shrunk[0]
		took := time.Duration(s.Milliseconds) * time.Millisecond
		_, err := fmt.Fprintf(w, "| %s | %s | %d | %d | %d | %d | %.1f s |\n",
			r.Mutant.ID, r.Mutant.Scenario, s.Before, s.After, s.Unverified, s.Runs, took.Seconds())
		if err != nil {
			return err
		}
	}
	return nil
}
