package sequencer

import (
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/internal/search/races/footprint"
	"github.com/windtunnel/windtunnel/internal/simlib/db/dbwire"
)

// SQLite differs from a server in two ways. The service sends the result of a statement itself, and a statement that is
// blocked sleeps and tries again, so it does not continue at the moment at which the lock is released.

// maxBusySleep is longer than the longest sleep of SQLite's busy handler.
const maxBusySleep = int64(110 * time.Millisecond)

func (c *conn) isSQLite() bool { return c.log != nil && c.log.Database.InProcess }

// noteOutlasting records that an SQLite statement has ended while its transaction or its cursor stays open.
func (c *conn) noteOutlasting(s *dbwire.Statement, at int64) {
	if c.open != nil {
		c.touch("snapshot", c.tx.Outlast(s.Failed, c.decoder.InBlock), at)
	}
}

// isBlockedInSQLite reports whether the exchange waits for a lock of SQLite, or for a connection of a pool.
func (x *exchange) isBlockedInSQLite() bool { return !x.replied && x.conn.isSQLite() }

// noteBlocked adds to a step what its statement touches by waiting.
func (x *exchange) noteBlocked() footprint.Footprint {
	x.footprint = x.footprint.Plus(footprint.Blocked())
	return x.footprint
}

// endOfRetries returns when each blocked statement has tried again since a lock was last released.
func (o *order) endOfRetries() int64 {
	if slices.ContainsFunc(o.requests, func(r *request) bool {
		return slices.ContainsFunc(r.exchanges, func(x *exchange) bool {
			return x.isBlockedInSQLite() && x.step < len(o.Steps)-1
		})
	}) && o.released >= o.began {
		return o.released + maxBusySleep
	}
	return 0
}
