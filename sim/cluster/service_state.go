package cluster

import (
	"errors"
	"maps"
	"net"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/internal/db/dbwire"
	"github.com/windtunnel/windtunnel/internal/db/equivalence"
)

// A database is a server whose tables are compared. Its methods query it through the stateReader.
type database interface {
	Name() string
	openSession() *session
	// hasSpareConnection reports whether it is sure that one more connection takes none from the service.
	hasSpareConnection(r *stateReader) bool
	// shiftSequences moves each sequence by another distance, so that a value shows which one it comes from.
	shiftSequences(r *stateReader)
	// isUnchanged reports whether it is sure that no transaction has written since a state was read.
	isUnchanged(r *stateReader, earlier *equivalence.State) bool
	readTables(r *stateReader, state *equivalence.State)
	selectDefinitions() string
	// prepareRestore sets up the session for savedData, and returns the tables and sequences. The names of its
	// temporary tables begin with copies.
	prepareRestore(r *stateReader, copies string) []savedPart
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

// works reports whether the server has kept a session that was idle.
func (s *session) works() bool {
	_, err := s.ask("SELECT 1")
	return err == nil
}

// A stateReader reads the data of a service before and after requests, in each of its clusters.
//
// It does not read large tables at first, but has the server count their rows. If requests turn out to change one, the
// check begins again and reads it.
type stateReader struct {
	c *Cluster
	// unread has the large tables that no request has changed so far. The first read of a state finds them.
	unread   []string
	measured bool
	saves    int // saves counts the savedData. The session has them, and so stays open if there are any.

	// The other fields belong to the current cluster.
	db      database
	session *session
	ignored nameFilter
	before  equivalence.State
	wasOpen bool // wasOpen says that a transaction that has written was open at the last read.
	// checksums has one for each table of a MySQL, from before the requests.
	checksums map[string]string
}

// errUnreadTable says that requests have changed a table whose earlier content was not read.
var errUnreadTable = errors.New("a large table has changed")

// begin returns the state of a new cluster. With shift, its sequences jump ahead first.
func (r *stateReader) begin(db database, shift bool) equivalence.State {
	r.c.t.Helper()
	r.db, r.ignored = db, newNameFilter(r.c.service.ignored[db.Name()])
	r.connect()
	if shift {
		db.shiftSequences(r)
	}
	r.c.forgetCalls()
	r.before = equivalence.State{}
	r.before = r.read(nil)
	// The session stays for the next read, because a new one of PostgreSQL costs a tenth of a run.
	if !r.c.service.faulted && db.hasSpareConnection(r) {
		r.c.service.idle = r.session
	} else {
		r.session.Close()
	}
	return r.before
}

// connect takes the idle session, or else a new one.
func (r *stateReader) connect() {
	r.c.t.Helper()
	if idle := r.c.service.idle; idle != nil && idle.works() {
		r.session, r.c.service.idle = idle, nil
		return
	}
	r.c.service.closeIdle()
	r.session = r.db.openSession()
}

// reconnect opens a session that later reads use, too.
func (r *stateReader) reconnect() {
	r.connect()
	r.c.service.idle = r.session
}

func (r *stateReader) disconnect() {
	if r.saves > 0 {
		r.c.service.idle = r.session
	} else {
		r.session.Close()
	}
}

// readAtRest returns the state when it has not changed for the quiet period. If that does not happen, it also returns
// the tables that keep changing.
func (r *stateReader) readAtRest(quiet time.Duration) (state equivalence.State, restless []string) {
	const maxPeriods = 5
	r.c.t.Helper()
	r.connect()
	defer r.disconnect()
	state = r.read(nil)
	for range maxPeriods {
		earlier := state
		r.c.service.idle = r.session
		time.Sleep(quiet)
		r.connect()
		state = r.read(&earlier)
		restless = equivalence.Changed(earlier, state)
		if restless == nil {
			break
		}
	}
	if pattern, ok := r.ignored.unused(); ok {
		r.c.t.Fatalf("cluster: Ignore(%q) matches no table or column of %s", pattern, r.db.Name())
	}
	return state, restless
}

// watch returns the tables that change within some time after a state, other than by keys that expire.
func (r *stateReader) watch(state equivalence.State, d time.Duration) []string {
	r.c.t.Helper()
	time.Sleep(d)
	r.connect()
	defer r.disconnect()
	return equivalence.Changed(state.WithoutExpiring(), r.read(&state).WithoutExpiring())
}

// noteChanges returns errUnreadTable if a run has changed tables that were only counted. They are read from now on.
func (r *stateReader) noteChanges(run equivalence.Run) error {
	if !r.changesUnread(run) {
		return nil
	}
	changed := equivalence.Changed(run.Before, run.After)
	r.unread = slices.DeleteFunc(slices.Clone(r.unread), func(name string) bool {
		return slices.Contains(changed, name)
	})
	return errUnreadTable
}

func (r *stateReader) changesUnread(run equivalence.Run) bool {
	return len(r.unread) > 0 && slices.ContainsFunc(equivalence.Changed(run.Before, run.After), func(name string) bool {
		return slices.Contains(r.unread, name)
	})
}

// read returns the current state. It takes the tables from an earlier one if no transaction has written since.
func (r *stateReader) read(earlier *equivalence.State) equivalence.State {
	r.c.t.Helper()
	state := equivalence.State{Tables: map[string]equivalence.Table{}}
	if earlier != nil && r.db.isUnchanged(r, earlier) {
		state.Tables, state.Sequences = maps.Clone(earlier.Tables), earlier.Sequences
	} else {
		r.db.readTables(r, &state)
	}
	for _, server := range r.c.service.redis {
		ownsKeys := server.Guest.Primary == "" // A replica has its primary's keys, and a Sentinel has none.
		if ignored := r.c.service.ignored[server.Node]; ownsKeys && !slices.Contains(ignored, "*") {
			state.Tables[server.Node+" (Redis)"] = r.c.readRedis(server, newNameFilter(ignored))
		}
	}
	r.c.readCalls(&state)
	state.At = time.Now()
	return state
}

func (r *stateReader) query(sql string) []dbwire.Rows {
	r.c.t.Helper()
	results, err := r.session.ask(sql)
	if err != nil {
		r.c.t.Fatalf("cluster: query %s: %v", r.db.Name(), err)
	}
	return results
}

// requireComparable ends the test if a table that must be read is too large.
func (r *stateReader) requireComparable(t relation) {
	if t.bytes > maxTable {
		r.c.t.Fatalf("cluster: the requests change the table %s, which has %d MiB; at most %d MiB are compared: "+
			"use less data, or leave it out with Ignore", t.name, t.bytes>>20, maxTable>>20)
	}
}

// origin follows the foreign keys from a column to the one whose values it has.
func origin[Column comparable](references map[Column]Column, column Column) Column {
	for range len(references) { // Foreign keys may form a cycle.
		target, ok := references[column]
		if !ok {
			break
		}
		column = target
	}
	return column
}
