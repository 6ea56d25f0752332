package dbwire

import "slices"

// RacingPair returns the two statements of different requests that most likely race, or nil. It prefers a deadlock,
// then a read that has missed a write, then the transactions of an anomaly, and then a write to a table named in words.
func RacingPair(all []*Transaction, a Anomaly, words []string) (pair []*Statement) {
	var highest []bool // the reasons of the best pair so far, the most important first
	for i, t := range all {
		for _, other := range Near(all, i) { // the transactions shortly before and after t on the same server
			if t.Request == other.Request || t.Request == 0 {
				continue
			}
			inAnomaly := a.Kind != "" && slices.Contains(a.Transactions, t) && slices.Contains(a.Transactions, other)
			// If t's request continues after the other transaction's commit, it may act on stale data.
			continues := slices.ContainsFunc(all, func(later *Transaction) bool {
				return later.Request == t.Request && later.Last().Done > other.Last().Done
			})
			// anyPair passes each statement s of t with each statement w of other, until the function returns true.
			anyPair(t, other, func(s, w *Statement) bool {
				deadlocks := s.Cause == Deadlocked && w.At <= s.Done && s.Done <= w.Done
				misses := other.Committed && s.dependsOn(w) && t.snapshotTime(s) < other.Last().Done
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

// outranks reports whether a is true at the first index at which a and b differ.
func outranks(a, b []bool) bool {
	for i := range a {
		if a[i] != b[i] {
			return a[i]
		}
	}
	return false
}
