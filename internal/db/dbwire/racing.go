package dbwire

import "slices"

// RacingPair returns the two statements of different requests that most likely race, or nil. It prefers a deadlock,
// then a read that has missed a write, then the transactions of an anomaly, and then the tables among some words.
func RacingPair(all []*Transaction, a Anomaly, words []string) (pair []*Statement) {
	var highest []bool
	for i, t := range all {
		for _, other := range Near(all, i) {
			if t.Request == other.Request || t.Request == 0 {
				continue
			}
			inAnomaly := a.Kind != "" && slices.Contains(a.Transactions, t) && slices.Contains(a.Transactions, other)
			// The request that continues after the commit of the other one acts on what it has missed.
			continues := slices.ContainsFunc(all, func(later *Transaction) bool {
				return later.Request == t.Request && later.Last().Done > other.Last().Done
			})
			anyPair(t, other, func(s, w *Statement) bool {
				deadlocks := s.Cause == Deadlocked && w.At <= s.Done && s.Done <= w.Done
				misses := other.Committed && s.dependsOn(w) && t.sees(s) < other.Last().Done
				reasons := []bool{deadlocks, misses, inAnomaly, overlap(w.Written, words), continues}
				if (deadlocks || misses || len(w.Written) > 0 && s.Conflicts(w.Access)) && !outranks(highest, reasons) {
					pair, highest = []*Statement{s, w}, reasons
				}
				return false
			})
		}
	}
	return pair
}

// outranks reports whether the first reason that only one of two lists has belongs to the first.
func outranks(a, b []bool) bool {
	for i := range a {
		if a[i] != b[i] {
			return a[i]
		}
	}
	return false
}
