package main

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/sim/mutate"
)

// row is the CPU time of something in the other checkout, and in this one.
type row struct {
	name        string
	before, now time.Duration
}

func (r row) ratio() float64 { return r.before.Seconds() / r.now.Seconds() }

// find returns the row with a name; it is zero if there is none.
func find(rows []row, name string) row {
	for _, r := range rows {
		if r.name == name {
			return r
		}
	}
	return row{}
}

// meanRuns returns the runs that a search takes to catch a mutant. Searches that missed it add their runs.
func meanRuns(s mutate.Score) float64 {
	runs := 0
	for _, at := range s.KilledAt {
		if at == 0 {
			at = s.Schedules
		}
		runs += at
	}
	return float64(runs) / float64(max(s.Caught(), 1))
}

// table returns the sum of the rows, those that take longer in this checkout, and the five that are closest to that.
func table(title, other string, rows []row) string {
	rows = slices.SortedFunc(slices.Values(rows), func(a, b row) int { return cmp.Compare(a.ratio(), b.ratio()) })
	sum, slower := row{name: fmt.Sprintf("all %d", len(rows))}, 0
	for _, r := range rows {
		sum.before, sum.now = sum.before+r.before, sum.now+r.now
		if r.now > r.before {
			slower++
		}
	}
	var b strings.Builder
	fmt.Fprintf(&b, "| CPU time, %s | %s | this checkout | ratio |\n|---|---|---|---|\n", title, other)
	for _, r := range append([]row{sum}, rows[:min(slower+5, len(rows))]...) {
		fmt.Fprintf(&b, "| %s | %v | %v | %.2f |\n", r.name, r.before.Round(time.Millisecond/10),
			r.now.Round(time.Millisecond/10), r.ratio())
	}
	fmt.Fprintf(&b, "\nSlower in this checkout: %d of %d.\n", slower, len(rows))
	return b.String()
}
