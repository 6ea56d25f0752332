package dbstate

import (
	"errors"
	"io"
	"maps"
	"net"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/simlib/db/dbwire"
	"github.com/windtunnel/windtunnel/internal/simlib/db/equivalence"
)

// A dialect has the SQL of one kind of server.
type dialect interface {
	openSession(r *Reader) *session
	// hasSpareConnection reports whether the reader can stay connected without taking a connection that the
	// service needs.
	hasSpareConnection(r *Reader) bool
	// shiftSequences advances each sequence by a different distance, so that a value reveals its sequence.
	shiftSequences(r *Reader)
	// isUnchanged reports whether it is sure that no transaction has written since a state was read.
	isUnchanged(r *Reader, earlier *equivalence.State) bool
	readTables(r *Reader, state *equivalence.State)
	catalog(r *Reader) *control.Catalog
	// save copies the tables and sequences. If that fails, restore returns the error.
	save(r *Reader) (restore func() error)
}

// A session is a connection to a database.
type session struct {
	net.Conn
	query func(sql string) ([]dbwire.Rows, error)
}

func (s *session) ask(sql string) ([]dbwire.Rows, error) {
	_ = s.SetDeadline(time.Now().Add(maxQueryTime)) // The connection is open.
	return s.query(sql)
}

// works reports whether an idle session is still open at the server.
func (s *session) works() bool {
	_, err := s.ask("SELECT 1")
	return err == nil
}

// A Reader reads the data of a service before and after requests. A test may start the service several times, each time
// in a new simulated cluster, and uses one Reader for all of them.
//
// It does not read large tables at first, but has the server count their rows. If requests turn out to change a large
// table, the check begins again and reads that table.
type Reader struct {
	host *Host
	// skippedTables has the large tables that no request has changed so far. The first read of a state finds them.
	skippedTables []string
	sizesKnown    bool     // the large tables have been identified
	saves         int      // the number of calls of Save; the copies live in the session, which must stay open
	called        []string // the fakes of external hosts that have been called; each is reported once

	// The other fields belong to the current cluster.
	Service            Service
	db                 dialect
	session            *session
	ignored            nameFilter
	before             equivalence.State
	hadOpenTransaction bool // hadOpenTransaction says that a transaction that has written was open at the last read.
	// checksums has the checksum of each table of MySQL or SQLite, from before the requests.
	checksums map[string]string
}

// NewReader returns the reader for all clusters of a test.
func NewReader(host *Host) *Reader { return &Reader{host: host} }

// Unread returns the tables that are only counted.
func (r *Reader) Unread() []string { return r.skippedTables }

// SetUnread takes over the result of Unread from another run.
func (r *Reader) SetUnread(tables []string) { r.skippedTables, r.sizesKnown = tables, true }

// ErrUnreadTable says that requests have changed a table whose earlier content was not read.
var ErrUnreadTable = errors.New("a large table has changed")

// Begin returns the state of a new cluster. With shift, its sequences jump ahead first.
func (r *Reader) Begin(s Service, shift bool) equivalence.State {
	r.host.T.Helper()
	r.Service, r.ignored = s, newNameFilter(s.SQL.Ignored)
	switch s.SQL.Kind {
	case control.MySQL:
		r.db = mysqlDialect{}
	case control.SQLite:
		r.db = sqliteDialect{}
	case control.Postgres:
		r.db = postgresDialect{}
	default:
		r.db = noSQLDialect{}
	}
	r.connect()
	if shift {
		r.ShiftSequences()
	}
	r.ForgetCalls()
	r.before = equivalence.State{}
	r.before = r.read(nil)
	// Unless a fault has been injected, the session stays open for the next read: connecting to PostgreSQL costs a
	// tenth of a run's time.
	if !r.host.faulted && r.db.hasSpareConnection(r) {
		r.host.idleSession = r.session
	} else {
		r.session.Close()
	}
	return r.before
}

// connect reuses the idle session, or else opens a new session.
func (r *Reader) connect() {
	r.host.T.Helper()
	if idle := r.host.idleSession; idle != nil && idle.works() {
		r.session, r.host.idleSession = idle, nil
		return
	}
	r.host.closeIdle()
	r.session = r.db.openSession(r)
}

func logIn[S dbwire.Session](r *Reader, port int, how func(io.ReadWriteCloser, string) (S, error)) (S, net.Conn) {
	r.host.T.Helper()
	s, conn, err := Connect(r.Service.SQL.Node, r.Service.SQL.address(port), r.Service.SQL.Database, how)
	if err != nil {
		r.host.T.Fatalf("cluster: %v", err)
	}
	return s, conn
}

// ShiftSequences advances each sequence by a different distance, so that a generated ID reveals its sequence. A serial
// run of the kind equivalence.Shifted begins with this.
func (r *Reader) ShiftSequences() { r.db.shiftSequences(r) }

// KeepSession opens a session that later reads use, too.
func (r *Reader) KeepSession() {
	r.connect()
	r.host.idleSession = r.session
}

func (r *Reader) disconnect() {
	if r.saves > 0 {
		r.host.idleSession = r.session
	} else {
		r.session.Close()
	}
}

// ReadAtRest returns the state when it has not changed for the quiet period. If that does not happen, it also returns
// the tables that keep changing.
func (r *Reader) ReadAtRest(quiet time.Duration) (state equivalence.State, restless []string) {
	const maxPeriods = 5
	r.host.T.Helper()
	r.connect()
	defer r.disconnect()
	state = r.read(nil)
	for range maxPeriods {
		earlier := state
		r.host.idleSession = r.session
		time.Sleep(quiet)
		r.connect()
		state = r.read(&earlier)
		restless = equivalence.Changed(earlier, state)
		if restless == nil {
			break
		}
	}
	if pattern := r.UnmatchedIgnore(); pattern != "" {
		r.host.T.Fatalf("cluster: Ignore(%q) matches no table or column of %s", pattern, r.Service.SQL.Node)
	}
	return state, restless
}

// Watch sleeps for d, and returns the tables that then differ from state. It ignores keys that expire.
func (r *Reader) Watch(state equivalence.State, d time.Duration) []string {
	r.host.T.Helper()
	time.Sleep(d)
	r.connect()
	defer r.disconnect()
	return equivalence.Changed(state.WithoutExpiring(), r.read(&state).WithoutExpiring())
}

// NoteChanges returns ErrUnreadTable if a run has changed tables that were only counted. They are read from now on.
func (r *Reader) NoteChanges(run equivalence.Run) error {
	if len(r.skippedTables) == 0 {
		return nil
	}
	changed, count := equivalence.Changed(run.Before, run.After), len(r.skippedTables)
	r.skippedTables = slices.DeleteFunc(slices.Clone(r.skippedTables), func(name string) bool {
		return slices.Contains(changed, name)
	})
	if len(r.skippedTables) < count {
		return ErrUnreadTable
	}
	return nil
}

// Read returns the current state. KeepSession must have been called first.
func (r *Reader) Read() equivalence.State { return r.read(nil) }

// read returns the current state. It reuses the tables of the earlier state if no transaction has written since.
func (r *Reader) read(earlier *equivalence.State) equivalence.State {
	r.host.T.Helper()
	state := equivalence.State{Tables: map[string]equivalence.Table{}}
	if earlier != nil && r.db.isUnchanged(r, earlier) {
		state.Tables, state.Sequences = maps.Clone(earlier.Tables), earlier.Sequences
	} else {
		r.db.readTables(r, &state)
	}
	for _, server := range r.Service.Redis {
		if !slices.Contains(server.Ignored, "*") {
			state.Tables[server.Node+" (Redis)"] = r.readRedis(server)
		}
	}
	r.readCalls(&state)
	state.At = time.Now()
	return state
}

func (r *Reader) query(sql string) []dbwire.Rows {
	r.host.T.Helper()
	results, err := r.session.ask(sql)
	if err != nil {
		r.host.T.Fatalf("cluster: query %s: %v", r.Service.SQL.Node, err)
	}
	return results
}

// requireComparable ends the test if a table that must be read is too large.
func (r *Reader) requireComparable(t relation) {
	if t.bytes > maxTable {
		r.host.T.Fatalf("cluster: the requests change the table %s, which has %d MiB; at most %d MiB are compared: "+
			"use less data, or leave it out with Ignore", t.name, t.bytes>>20, maxTable>>20)
	}
}

// referencedColumn follows the chain of foreign keys from a column, and returns the referenced column at its end.
func referencedColumn[Column comparable](references map[Column]Column, column Column) Column {
	for range len(references) { // Foreign keys may form a cycle.
		target, ok := references[column]
		if !ok {
			break
		}
		column = target
	}
	return column
}
