// Package footprint decides which statements conflict, so that their order may matter.
//
// It must never miss a conflict, and so does not parse SQL. A statement touches each table whose name is one of its
// words, and all that the server's catalog connects with these words: views, functions, triggers, policies and foreign
// keys. A statement that is not understood touches everything. Rows are not told apart, and columns are told apart only
// in the simplest statements. A Redis server counts as one table.
//
//simvet:outside it describes the traffic of real programs
package footprint

import (
	"maps"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/simlib/db/dbwire"
)

// Mode is a set of ways in which a table is touched.
type Mode uint8

// The modes.
const (
	Read    Mode = 1 << iota // sees what is committed
	Share                    // takes or releases a shared lock, or sees what is not committed
	Lock                     // takes or releases an exclusive lock
	Publish                  // makes a change visible
	// Takes or releases the lock by which PostgreSQL protects a row that a foreign key refers to.
	Refer
	// Takes or releases the lock of an update whose columns affect nothing else; see Catalog.isPlain.
	Revise

	Write = Lock | Publish
)

func (m Mode) conflicts(other Mode) bool {
	affects := func(a, b Mode) bool {
		return a&Publish != 0 && b != 0 || a&Lock != 0 && b&^Read != 0 || a&Revise != 0 && b&(Share|Revise) != 0
	}
	return affects(m, other) || affects(other, m)
}

// Pseudo-tables: names in a Footprint that do not belong to a real table.
const (
	everything     = "*"
	unlistedTables = "(unlisted)" // tables that the catalog lacks
	serverState    = "(server)"   // advisory locks, and other state that no transaction guards
)

// Footprint says how a statement touches each table and column. It is not changed once it is shared.
type Footprint map[string]Mode

// Clock returns the footprint of a step that may read the time. Two such steps conflict.
func Clock() Footprint { return Footprint{"(clock)": Lock} }

// Plus returns the union of two footprints.
func (f Footprint) Plus(other Footprint) Footprint {
	sum := Footprint{}
	maps.Copy(sum, f)
	for name, mode := range other {
		sum[name] |= mode
	}
	return sum
}

// Conflicts reports whether the order of two footprints may matter.
func (f Footprint) Conflicts(other Footprint) bool {
	for name, mode := range f {
		if mode.conflicts(other[name] | other[everything]) {
			return true
		}
	}
	return f[everything] != 0 && slices.ContainsFunc(slices.Collect(maps.Values(other)), f[everything].conflicts)
}

// Named returns the footprint with only the tables that statements name. It leaves out the read of all tables that
// stands for a transaction's snapshot, which also conflicts with writes to tables that the transaction never reads.
func (f Footprint) Named() Footprint {
	if f[everything] == Read {
		f = maps.Clone(f)
		delete(f, everything)
	}
	return f
}

// Writes reports whether the footprint conflicts with a copy of itself.
func (f Footprint) Writes() bool { return f.Conflicts(f) }

// Changes reports whether f publishes a change to, or locks, a table that is in other.
func (f Footprint) Changes(other Footprint) bool {
	written := maps.Clone(f)
	maps.DeleteFunc(written, func(_ string, mode Mode) bool { return mode == Read })
	return written.Conflicts(other)
}

// MayWaitFor reports whether a statement may be blocked by a session whose transaction has some locks.
func (f Footprint) MayWaitFor(locks Footprint) bool { return f[serverState] != 0 || f.Conflicts(locks) }

// String lists the tables, without columns and without the pseudo-tables for SQLite's locks (file and readers).
func (f Footprint) String() string {
	return strings.Join(slices.DeleteFunc(slices.Sorted(maps.Keys(f)), func(name string) bool {
		return isColumn(name) || name == file || name == readers
	}), ",")
}

// Transaction collects what a transaction of an SQL database has touched. The zero value has had no statement.
type Transaction struct {
	held          Footprint // the locks and unpublished writes, which last until the transaction ends
	mayBeSnapshot bool      // the latest statement may have taken the snapshot
	hasSnapshot   bool

	// The following fields are used only for SQLite.
	latest   Effect
	ownsFile bool // whether the transaction certainly holds the write lock
}

// Run adds a statement to the transaction, and returns what it touches immediately, before the commit. An isolation
// level that is not known counts as the strictest.
func (t *Transaction) Run(e Effect, isolation string) Footprint {
	now, kept := Footprint{}, Footprint{}
	if isolation != dbwire.ReadCommitted && !t.hasSnapshot && e.seesData {
		// PostgreSQL takes the snapshot at the first statement, and MySQL at the first plain read of a table.
		t.mayBeSnapshot, t.hasSnapshot = true, e.isPlainRead()
	}
	for name, mode := range e.Footprint {
		if isolation != dbwire.ReadCommitted && isolation != dbwire.RepeatableRead {
			mode |= Share
		}
		if mode != Read {
			kept[name] = mode
		}
		if name != everything {
			mode &^= Publish
		}
		now[name] = mode
	}
	t.held = t.held.Plus(kept)
	if e.touchesLocks {
		return now.Plus(t.held)
	}
	return now
}

// Continue returns the additional footprint of the latest statement if the transaction stays open. A statement that
// takes the snapshot counts as reading all tables, since the snapshot decides what later statements see.
func (t *Transaction) Continue() Footprint {
	if !t.mayBeSnapshot {
		return nil
	}
	t.mayBeSnapshot = false
	return Footprint{everything: Read}
}

// Held returns the footprint of ending the transaction. A failed statement has the same footprint.
func (t *Transaction) Held() Footprint { return t.held }
