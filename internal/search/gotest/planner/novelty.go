package planner

import (
	"fmt"
	"math/bits"
	"strings"
)

// Novelty says when the runs of a search had features, such as call sites and races, that no earlier run had.
type Novelty struct {
	// New has the number of new features in run 1, in runs 2 to 3, in runs 4 to 7, and so on.
	New []int `json:"new"`
	// Last is the number, counted from 1, of the last run that had a new feature.
	Last int `json:"last_run"`
}

// Add records that the next run had the given number of new features. index is the run's position, from 0.
func (n *Novelty) Add(index, features int) {
	period := bits.Len(uint(index+1)) - 1
	if period == len(n.New) {
		n.New = append(n.New, 0)
	}
	n.New[period] += features
	if features > 0 {
		n.Last = index + 1
	}
}

// Plus returns the novelty of two tests together.
func (n Novelty) Plus(other Novelty) Novelty {
	sum := Novelty{New: make([]int, max(len(n.New), len(other.New))), Last: max(n.Last, other.Last)}
	copy(sum.New, n.New)
	for period, features := range other.New {
		sum.New[period] += features
	}
	return sum
}

// String describes the novelty of tests in a line.
func (n Novelty) String() string { return n.Describe("call sites, races, messages and assertions") }

// Describe describes the novelty in a line that names the kinds of features.
func (n Novelty) Describe(kinds string) string {
	if n.Last == 0 {
		return "new " + kinds + ": none"
	}
	periods := []string{fmt.Sprintf("%d in run 1", n.New[0])}
	for i, features := range n.New[1:] {
		periods = append(periods, fmt.Sprintf("%d from run %d", features, 2<<i))
	}
	return fmt.Sprintf("new %s: %s; the last in run %d", kinds, strings.Join(periods, ", "), n.Last)
}
