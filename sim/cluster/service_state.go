package cluster

import (
	"errors"
	"maps"
	"net"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/internal/dbwire"
	"github.com/windtunnel/windtunnel/internal/equivalence"
)

// A stateReader reads the data of a service before and after requests, in each of its clusters.
//
// It does not read large tables at first, but has the server count their rows. If requests turn out to change one, the
// check begins again and reads it.
type stateReader struct {
	c *Cluster
	// unread has the large tables that no request has changed so far. The first read of a state finds them.
	unread   []string
	measured bool

	// The other fields belong to the current cluster.
	db      *Postgres
	session *dbwire.Session
	conn    net.Conn
	ignored nameFilter
	before  equivalence.State
	wasOpen bool // wasOpen says that a transaction that has written was open at the last read.
}

// errUnreadTable says that requests have changed a table whose earlier content was not read.
var errUnreadTable = errors.New("a large table has changed")

// begin returns the state of a new cluster. With shift, its sequences jump ahead first.
func (r *stateReader) begin(db *Postgres, shift bool) equivalence.State {
	r.c.t.Helper()
	r.db, r.ignored = db, newNameFilter(r.c.service.ignored[db.name])
	r.session, r.conn = db.connect()
	defer r.conn.Close()
	if shift {
		r.query(spreadSequences)
		r.query(skipTransactionIDs)
	}
	r.before = equivalence.State{}
	r.before = r.read(nil)
	return r.before
}

// readAtRest returns the state when it has not changed for the quiet period. If that does not happen, it also returns
// the tables that keep changing.
func (r *stateReader) readAtRest(quiet time.Duration) (state equivalence.State, restless []string) {
	const maxPeriods = 5
	r.c.t.Helper()
	r.session, r.conn = r.db.connect()
	defer r.conn.Close()
	state = r.read(nil)
	for range maxPeriods {
		earlier := state
		time.Sleep(quiet)
		state = r.read(&earlier)
		restless = equivalence.Changed(earlier, state)
		if restless == nil {
			break
		}
	}
	if pattern, ok := r.ignored.unused(); ok {
		r.c.t.Fatalf("cluster: Ignore(%q) matches no table or column of %s", pattern, r.db.name)
	}
	return state, restless
}

// watch returns the tables that change within some time after a state, other than by keys that expire.
func (r *stateReader) watch(state equivalence.State, d time.Duration) []string {
	r.c.t.Helper()
	time.Sleep(d)
	r.session, r.conn = r.db.connect()
	defer r.conn.Close()
	return equivalence.Changed(state.WithoutExpiring(), r.read(&state).WithoutExpiring())
}

// noteChanges returns errUnreadTable if a run has changed tables that were only counted. They are read from now on.
func (r *stateReader) noteChanges(run equivalence.Run) error {
	if len(r.unread) == 0 {
		return nil
	}
	changed, count := equivalence.Changed(run.Before, run.After), len(r.unread)
	r.unread = slices.DeleteFunc(slices.Clone(r.unread), func(name string) bool {
		return slices.Contains(changed, name)
	})
	if len(r.unread) < count {
		return errUnreadTable
	}
	return nil
}

// read returns the current state. It takes the tables from an earlier one if no transaction has written since.
func (r *stateReader) read(earlier *equivalence.State) equivalence.State {
	r.c.t.Helper()
	state := equivalence.State{Tables: map[string]equivalence.Table{}}
	if earlier != nil && r.latestTransaction() == earlier.Sequences[transactionIDs] {
		state.Tables, state.Sequences = maps.Clone(earlier.Tables), earlier.Sequences
	} else {
		r.readPostgres(&state)
	}
	for _, server := range r.c.service.redis {
		ownsKeys := server.Guest.Primary == "" // A replica has those of its primary, and a Sentinel has none.
		if ignored := r.c.service.ignored[server.Node]; ownsKeys && !slices.Contains(ignored, "*") {
			state.Tables[server.Node+" (Redis)"] = r.c.readRedis(server, newNameFilter(ignored))
		}
	}
	state.At = time.Now()
	return state
}

func (r *stateReader) query(sql string) []dbwire.Rows {
	r.c.t.Helper()
	_ = r.conn.SetDeadline(time.Now().Add(maxQueryTime)) // It is open.
	return r.db.query(r.session, sql)
}
