package dbwire

import (
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/internal/simlib/db/sqltext"
)

// AnomalyKind is a pattern of transactions that is known to cause bugs.
type AnomalyKind string

// The kinds.
const (
	Deadlock      AnomalyKind = "deadlock"
	LostUpdate    AnomalyKind = "lost update"
	WriteSkew     AnomalyKind = "write skew"
	CheckThenAct  AnomalyKind = "check-then-act"
	DuplicateKey  AnomalyKind = "duplicate key"
	UnknownCommit AnomalyKind = "unknown commit"
	LockUpgrade   AnomalyKind = "write after read"
	OpenCursor    AnomalyKind = "open cursor"
	NoBusyTimeout AnomalyKind = "no busy timeout"
)

// Explanation says what the kind means, in a sentence.
func (k AnomalyKind) Explanation() string {
	return map[AnomalyKind]string{
		Deadlock:      "transactions wait for each other's locks, and the server aborts one",
		LostUpdate:    "a client overwrites a value that another one has changed since it was read",
		WriteSkew:     "two transactions each change what the other has read",
		CheckThenAct:  "a client writes after a read whose result another one has changed meanwhile",
		DuplicateKey:  "a client writes a key that another one has written since it was looked for",
		UnknownCommit: "a change has taken effect, but its client has not received the reply",
		LockUpgrade:   "SQLite does not wait for the lock once a transaction has read: begin it with BEGIN IMMEDIATE",
		OpenCursor:    "SQLite does not wait for the lock while a query is open: close its cursor before the write",
		NoBusyTimeout: "a connection does not wait for the lock: give each one a PRAGMA busy_timeout",
	}[k]
}

// Anomaly is an occurrence of a pattern. It is based on an estimate of the data that each statement reads and writes
// (see Access), so it is only a hint.
type Anomaly struct {
	Kind         AnomalyKind
	Transactions []*Transaction
}

// maxCompared is the number of earlier transactions, and of later ones, with which a transaction is compared.
const maxCompared = 200

// Each of the finders looks for one kind of anomaly between t and the transactions near it, or returns the zero value.
var finders = []func(t *Transaction, near []*Transaction) Anomaly{
	lockedAtOnce, deadlock, duplicateKey, lostUpdate, writeSkew, unknownCommit,
}

// FindAnomalies looks at transactions that are sorted by their beginning.
func FindAnomalies(all []*Transaction) (found []Anomaly) {
	linkGoroutines(all)
	for i, t := range all {
		near, before := Near(all, i), len(found)
		for _, find := range finders {
			if a := find(t, near); a.Kind != "" {
				found = append(found, a)
			}
		}
		if len(found) > before { // The anomalies just found are more specific than check-then-act.
			continue
		}
		if a := checkThenAct(t, near); a.Kind != "" && !explains(found, t) {
			found = append(found, a)
		}
	}
	return found
}

// explains reports whether a transaction is part of one of the latest anomalies.
func explains(found []Anomaly, t *Transaction) bool {
	return slices.ContainsFunc(found[max(0, len(found)-maxCompared):], func(a Anomaly) bool {
		return slices.Contains(a.Transactions, t)
	})
}

// Near returns the transactions that are shortly before and after all[i], and on the same server.
func Near(all []*Transaction, i int) []*Transaction {
	near := slices.Clone(all[max(0, i-maxCompared):min(len(all), i+maxCompared)])
	return slices.DeleteFunc(near, func(t *Transaction) bool { return t == all[i] || t.Server != all[i].Server })
}

// Conflicts reports whether two transactions of a server may touch the same row, and one of them writes it.
func (t *Transaction) Conflicts(other *Transaction) bool {
	return anyPair(t, other, func(a, b *Statement) bool { return a.Conflicts(b.Access) })
}

// Covers reports whether the transaction was open at some time between two moments.
func (t *Transaction) Covers(from, until time.Duration) bool {
	return t.Statements[0].At <= until && (t.Last().Done == 0 || t.Last().Done >= from)
}

// snapshotTime estimates the time of the snapshot that a statement has read.
func (t *Transaction) snapshotTime(s *Statement) time.Duration {
	if t.Database.SnapshotAtFirstRead { // Only plain reads use the snapshot. Other statements see the latest data.
		isPlain := func(s *Statement) bool { return len(s.Read) > 0 && len(s.Written) == 0 && !s.Locks }
		if first := slices.IndexFunc(t.Statements, isPlain); t.Isolation == RepeatableRead && isPlain(s) {
			return t.Statements[first].At
		}
		return s.At
	}
	if first := t.Statements[0]; slices.Contains(first.Mentions, "repeatable") {
		return first.At
	}
	return s.At
}

func anyPair(t, other *Transaction, holds func(a, b *Statement) bool) bool {
	return slices.ContainsFunc(t.Statements, func(a *Statement) bool {
		return slices.ContainsFunc(other.Statements, func(b *Statement) bool { return holds(a, b) })
	})
}

func deadlock(victim *Transaction, near []*Transaction) Anomaly {
	at := slices.IndexFunc(victim.Statements, func(s *Statement) bool { return s.Cause == Deadlocked })
	if at < 0 {
		return Anomaly{}
	}
	a, waited := Anomaly{Deadlock, []*Transaction{victim}}, victim.Statements[at]
	for _, t := range near {
		if t.Covers(waited.At, waited.Done) && t.Conflicts(victim) {
			a.Transactions = append(a.Transactions, t)
		}
	}
	return a
}

// lockedAtOnce looks for "database is locked" without a wait, and the transactions that had the lock meanwhile.
func lockedAtOnce(victim *Transaction, near []*Transaction) Anomaly {
	at := slices.IndexFunc(victim.Statements, func(s *Statement) bool { return s.Cause == Busy && s.Waited() == 0 })
	if at < 0 {
		return Anomaly{}
	}
	failed := victim.Statements[at]
	a := Anomaly{whyNoWait(victim.Statements[:at], failed), []*Transaction{victim}}
	if a.Kind == "" {
		return Anomaly{}
	}
	for _, t := range near {
		if t.Covers(victim.Statements[0].At, failed.Done) && (t.Writes() || a.Kind == NoBusyTimeout) {
			a.Transactions = append(a.Transactions, t)
		}
	}
	return a
}

// whyNoWait says why a statement of SQLite has failed without waiting for the lock, or returns "" if that is unknown.
// SQLite ignores the busy timeout of a connection that has only a read lock, and in some pragmas. earlier has the
// statements since the connection was last idle. If such a statement ran outside of a transaction block and the
// connection did not become idle after it, it must have left a cursor open.
func whyNoWait(earlier []*Statement, failed *Statement) AnomalyKind {
	var inBlock, hasCursor, hasRead, hasWritten bool
	for _, s := range earlier {
		switch verb := sqltext.Verb(s.Text); {
		case s.Failed:
		case s.Text == FileLock, verb == "begin", verb == "savepoint": // FileLock: the write lock was taken.
			inBlock = true
		case verb == "commit", verb == "end", verb == "rollback" && !slices.Contains(s.Names, "to"):
			inBlock, hasCursor, hasWritten = false, true, false
		case !inBlock:
			hasCursor = true
		default:
			hasRead, hasWritten = true, hasWritten || len(s.Written) > 0
		}
	}
	isScript := slices.Contains(failed.Names[:max(0, len(failed.Names)-1)], ";")
	switch verb := sqltext.Verb(failed.Text); {
	case hasWritten, verb == "commit", verb == "end":
	case hasCursor:
		return OpenCursor
	case hasRead:
		return LockUpgrade
	case verb == "pragma", isScript, failed.Shared: // Shared: it runs in another goroutine's transaction.
		return ""
	}
	return NoBusyTimeout
}

// lostUpdate looks for a read by the client, another transaction's commit, and then a write that depends on the read.
func lostUpdate(t *Transaction, near []*Transaction) Anomaly {
	for _, write := range t.Statements {
		if !t.Committed || len(write.Overwrites) == 0 || write.Rows == 0 {
			continue
		}
		reader, read := latestRead(t, write, near)
		if read == nil || read.Locks {
			continue
		}
		for _, other := range near {
			between := other.Committed && other.Last().Done > reader.snapshotTime(read) &&
				other.Last().Done <= write.Done
			overwritten := slices.IndexFunc(other.Statements, func(s *Statement) bool {
				return s.Rows > 0 && s.Conflicts(write.Access) && overlap(s.Changes, write.Overwrites)
			})
			if !between || overwritten < 0 || other == reader || t.sameGoroutine(other) {
				continue
			}
			a := Anomaly{LostUpdate, []*Transaction{t, reader, other}}
			if otherReader, _ := latestRead(other, other.Statements[overwritten], near); otherReader != nil {
				a.Transactions = append(a.Transactions, otherReader)
			}
			return a
		}
	}
	return Anomaly{}
}

// latestRead finds the read of the value that write overwrites. It looks in t, then in the transactions of t's
// goroutine, then of t's client. If the read is on another connection, in a transaction that also writes, it probably
// served that other write. An earlier read on t's own connection is then preferred.
func latestRead(t *Transaction, write *Statement, near []*Transaction) (*Transaction, *Statement) {
	recent := t.recent(maxCompared)
	reader, read := latestReadIn(t, write, []*Transaction{t}, recent, near)
	if read != nil && reader.Writes() && !t.sameSender(reader) {
		own := slices.DeleteFunc(recent, func(other *Transaction) bool { return !t.sameSender(other) })
		return latestReadIn(t, write, own, []*Transaction{reader})
	}
	return reader, read
}

// latestReadIn returns the latest read of the data that write, a statement of t, overwrites. It takes the read from the
// first group that has such a read.
func latestReadIn(t *Transaction, write *Statement, groups ...[]*Transaction) (reader *Transaction, read *Statement) {
	for _, candidates := range groups {
		for _, candidate := range candidates {
			for _, s := range candidate.Statements {
				precedes := candidate.Client == t.Client && s.Done != 0 && s.Done <= write.At
				reads := len(s.Written) == 0 && s.Conflicts(write.Access) &&
					(overlap(s.Mentions, write.Overwrites) || slices.Contains(s.Mentions, "*"))
				if precedes && reads && (read == nil || s.At > read.At) {
					reader, read = candidate, s
				}
			}
		}
		if read != nil {
			break
		}
	}
	return reader, read
}

// unknownCommit looks for a committed write whose reply was lost. It includes later transactions that repeat the write.
func unknownCommit(t *Transaction, near []*Transaction) Anomaly {
	if !t.Committed || !t.ReplyLost || !t.Writes() {
		return Anomaly{}
	}
	a := Anomaly{UnknownCommit, []*Transaction{t}}
	repeats := func(a, b *Statement) bool { return len(a.Written) > 0 && a.Text == b.Text && a.At < b.At }
	for _, other := range near {
		if anyPair(t, other, repeats) {
			a.Transactions = append(a.Transactions, other)
		}
	}
	return a
}
