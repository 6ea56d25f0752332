package dbwire

import "slices"

// This file finds writes that rest on a read which another client has outdated. The read may be in the transaction of
// the write, in its statement, or in an earlier transaction of its goroutine.

// maxEarlier is the number of earlier transactions of a goroutine on whose reads a write may rest.
const maxEarlier = 8

// linkGoroutines gives each transaction the previous one of its goroutine on its server.
func linkGoroutines(all []*Transaction) {
	type sender struct {
		server, client string
		goroutine      uint32
	}
	latest := map[sender]*Transaction{}
	for _, t := range all {
		if t.Goroutine != 0 {
			key := sender{t.Server, t.Client, t.Goroutine}
			t.previous, latest[key] = latest[key], t
		}
	}
}

// sameGoroutine reports whether one goroutine is known to have sent both transactions.
func (t *Transaction) sameGoroutine(other *Transaction) bool {
	return t.Goroutine != 0 && t.Goroutine == other.Goroutine && t.Client == other.Client
}

// recent returns the transaction and some earlier ones of its goroutine, the latest first.
func (t *Transaction) recent(earlier int) (all []*Transaction) {
	for ; t != nil && len(all) <= earlier; t = t.previous {
		all = append(all, t)
	}
	return all
}

// reads returns what a statement reads without a lock. The constants of one that also writes describe the written rows.
func (s *Statement) reads() Access {
	switch {
	case s.locks:
		return Access{}
	case len(s.Written) > 0:
		return Access{Read: s.Read}
	}
	return s.Access
}

// dependsOn reports whether a write changes what a statement reads. A DELETE looks for its rows without locking those
// that are inserted later.
func (s *Statement) dependsOn(write *Statement) bool {
	looksFor := s.deletes && write.inserts && overlap(s.Written, write.Written) && s.sameRows(write.Access)
	return write.rows > 0 && (looksFor || s.reads().Conflicts(write.Access))
}

// missedBy returns the transaction in which the sender of t has read data that t's writes may rest on, and has not seen
// the change that writer commits. It is nil if there is none. A read that was repeated later does not count.
func missedBy(t, writer *Transaction) *Transaction {
	if !writer.Committed || t.sameGoroutine(writer) {
		return nil
	}
	var repeated []string
	for _, reader := range t.recent(maxEarlier) {
		for _, read := range reader.Statements {
			if reader.sees(read) < writer.Last().Done && !slices.Contains(repeated, read.Text) &&
				slices.ContainsFunc(writer.Statements, read.dependsOn) {
				return reader
			}
		}
		for _, read := range reader.Statements {
			repeated = append(repeated, read.Text)
		}
	}
	return nil
}

// writeSameRow reports whether both statements update a row, or one has deleted the row that the other writes.
func writeSameRow(a, b *Statement) bool {
	if a.deletes != b.deletes {
		return a.rows > 0 && b.rows > 0 && overlap(a.Written, b.Written) && a.sameRows(b.Access) &&
			a.sharesConstant(b.Access)
	}
	return len(a.changes) > 0 && len(b.changes) > 0 && a.Conflicts(b.Access)
}

// writeSkew looks for two transactions that write different rows, each of which the other's sender has read before.
func writeSkew(t *Transaction, near []*Transaction) Anomaly {
	for _, other := range near {
		if !t.changesRows() || other.Statements[0].At < t.Statements[0].At || !other.changesRows() {
			continue
		}
		reader := missedBy(other, t)
		if reader == nil || anyPair(t, other, writeSameRow) {
			continue
		}
		if own := missedBy(t, other); own != nil {
			return Anomaly{WriteSkew, []*Transaction{t, other, own, reader}}
		}
	}
	return Anomaly{}
}

// checkThenAct looks for a read, another client's commit that changes its result, and then a write to what that client
// has read or written. No serial order of the two clients explains that.
func checkThenAct(t *Transaction, near []*Transaction) Anomaly {
	if !t.changesRows() {
		return missingParent(t, near)
	}
	writesTo := func(a, b *Statement) bool { return len(a.Written) > 0 && a.Conflicts(b.Access) }
	for _, other := range near {
		if other.Last().Done >= t.Last().Done || !other.changesRows() {
			continue
		}
		reader := missedBy(t, other)
		if reader == nil {
			continue
		}
		touched := slices.DeleteFunc(other.recent(maxEarlier), func(o *Transaction) bool {
			return !anyPair(t, o, writesTo)
		})
		if len(touched) > 0 {
			return Anomaly{CheckThenAct, append([]*Transaction{t, reader, other}, touched...)}
		}
	}
	return Anomaly{}
}

// duplicateKey looks for a write that violates a unique constraint, after a read that has missed the other row.
func duplicateKey(t *Transaction, near []*Transaction) Anomaly {
	writesTable := func(s, failed *Statement) bool { return overlap(s.Written, failed.Written) }
	return violation(t, near, DuplicateKey, writesTable, "23505", "1062")
}

// missingParent looks for a write that violates a foreign key, after a read that has missed a deletion.
func missingParent(t *Transaction, near []*Transaction) Anomaly {
	return violation(t, near, CheckThenAct, func(s, _ *Statement) bool { return s.deletes }, "23503", "1452")
}

// violation looks for a statement that fails with one of some codes, and for a change that causes this, and which a
// read of its sender has missed.
func violation(
	t *Transaction, near []*Transaction, kind AnomalyKind, causes func(s, failed *Statement) bool, codes ...string,
) Anomaly {
	at := slices.IndexFunc(t.Statements, func(s *Statement) bool { return s.failsWith(codes...) })
	if at < 0 {
		return Anomaly{}
	}
	failed := t.Statements[at]
	isCause := func(s *Statement) bool { return s.rows > 0 && causes(s, failed) }
	for _, other := range slices.Backward(near) {
		if other.Last().Done > failed.Done || !slices.ContainsFunc(other.Statements, isCause) {
			continue
		}
		if reader := missedBy(t, other); reader != nil {
			return Anomaly{kind, []*Transaction{t, reader, other}}
		}
	}
	return Anomaly{}
}

// changesRows reports whether the transaction has committed a change.
func (t *Transaction) changesRows() bool {
	return t.Committed && slices.ContainsFunc(t.Statements, func(s *Statement) bool {
		return len(s.Written) > 0 && s.rows > 0
	})
}
