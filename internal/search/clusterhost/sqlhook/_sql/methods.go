// Added to package sql by windtunnel: wrappers of the methods that run statements; the originals are named plain_X.
// Each wrapper announces its statement to the host before it takes a connection, and waits for the host's reply to its
// result after it has released the connection. So a pool with one connection does not serialize requests.

package sql

import (
	"context"
	"database/sql/driver"
	"errors"
	"io"
	"strings"
)

// seededHandle is what the hook knows of a DB. The prefix "seeded" keeps added names apart from package sql's own.
type seededHandle struct {
	seededSession
	isKnown, isCompared bool // whether the DB was inspected; whether the search compares the data of its file
	isImpatient         bool // SQLite has no busy timeout, so a statement fails at once if the database is locked.
}

// seededSession returns nil unless the DB uses the database file whose data the search compares.
func (db *DB) seededSession() *seededSession {
	if h := &db.seeded; !h.isKnown {
		var number, timeout int
		name, file := "", "?"
		if db.seededAsk("PRAGMA database_list", &number, &name, &file) {
			h.isImpatient = db.seededAsk("PRAGMA busy_timeout", &timeout) && timeout == 0
		}
		h.isKnown, h.isCompared = true, seededIsCompared(file)
	}
	if !db.seeded.isCompared {
		return nil
	}
	return &db.seeded.seededSession
}

func (db *DB) seededAsk(query string, values ...any) (ok bool) { // It runs a query unannounced, and scans a row.
	rows, err := db.plain_QueryContext(context.Background(), query)
	return (&Row{rows: rows, err: err}).Scan(values...) == nil
}

// seededIn returns s, the session of a connection or a transaction, or nil if the search does not compare the DB.
func (db *DB) seededIn(s *seededSession) *seededSession {
	if db.seededSession() == nil {
		return nil
	}
	return s
}

func (db *DB) Conn(ctx context.Context) (*Conn, error) {
	db.seededSession() // Inspect the DB now: later, the pool may have no free connection.
	return db.plain_Conn(ctx)
}

// seededAnnounce begins a statement on any connection of the pool.
func (db *DB) seededAnnounce(ctx context.Context, query string, args []any) *seededStatement {
	s := db.seededSession()
	if s == nil || s.inBlock || seededIsBegin(query) { // inBlock: a transaction is open.
		return s.announce(query, args, "")
	}
	s = &seededSession{}
	if !db.seeded.isImpatient || !seededIsWrite(query) {
		return s.announce(query, args, "")
	}
	lock := s.announce("BEGIN EXCLUSIVE", nil, "lock") // a separate step, so that others can run into the lock
	c, err := db.plain_Conn(ctx)
	if err == nil {
		defer c.Close()
		if _, err = c.plain_ExecContext(ctx, "BEGIN EXCLUSIVE"); err == nil {
			defer c.plain_ExecContext(context.Background(), "ROLLBACK")
		}
	}
	lock.end(err)
	statement := s.announce(query, args, "")
	s.inBlock = false
	return statement
}

func (db *DB) ExecContext(ctx context.Context, query string, args ...any) (Result, error) {
	return db.seededAnnounce(ctx, query, args).executed(db.plain_ExecContext(ctx, query, args...))
}

func (db *DB) QueryContext(ctx context.Context, query string, args ...any) (*Rows, error) {
	return db.seededAnnounce(ctx, query, args).queried(db.plain_QueryContext(ctx, query, args...))
}

func (c *Conn) ExecContext(ctx context.Context, query string, args ...any) (Result, error) {
	return c.db.seededIn(&c.seeded).announce(query, args, "").executed(c.plain_ExecContext(ctx, query, args...))
}

func (c *Conn) QueryContext(ctx context.Context, query string, args ...any) (*Rows, error) {
	return c.db.seededIn(&c.seeded).announce(query, args, "").queried(c.plain_QueryContext(ctx, query, args...))
}

// seededSession returns nil when the transaction has ended: it then runs no statement.
func (tx *Tx) seededSession() *seededSession {
	if tx.done.Load() {
		return nil
	}
	return tx.seeded
}

func (tx *Tx) ExecContext(ctx context.Context, query string, args ...any) (Result, error) {
	return tx.seededSession().announce(query, args, "").executed(tx.plain_ExecContext(ctx, query, args...))
}

func (tx *Tx) QueryContext(ctx context.Context, query string, args ...any) (*Rows, error) {
	return tx.seededSession().announce(query, args, "").queried(tx.plain_QueryContext(ctx, query, args...))
}

func (s *Stmt) seededAnnounce(ctx context.Context, args []any) *seededStatement {
	switch owner := s.cg.(type) {
	case *Tx:
		return owner.seededSession().announce(s.query, args, "")
	case *Conn:
		return s.db.seededIn(&owner.seeded).announce(s.query, args, "")
	}
	if s.db == nil { // The receiver holds only an error.
		return nil
	}
	return s.db.seededAnnounce(ctx, s.query, args)
}

func (s *Stmt) ExecContext(ctx context.Context, args ...any) (Result, error) {
	return s.seededAnnounce(ctx, args).executed(s.plain_ExecContext(ctx, args...))
}

func (s *Stmt) QueryContext(ctx context.Context, args ...any) (*Rows, error) {
	return s.seededAnnounce(ctx, args).queried(s.plain_QueryContext(ctx, args...))
}

func (db *DB) BeginTx(ctx context.Context, opts *TxOptions) (*Tx, error) {
	return db.seededIn(&seededSession{}).announce("BEGIN", nil, "driver").begun(db.plain_BeginTx(ctx, opts))
}

func (c *Conn) BeginTx(ctx context.Context, opts *TxOptions) (*Tx, error) {
	return c.db.seededIn(&c.seeded).announce("BEGIN", nil, "driver").begun(c.plain_BeginTx(ctx, opts))
}

func (tx *Tx) Commit() error {
	return tx.seededSession().announce("COMMIT", nil, "").ended(tx, tx.plain_Commit())
}

func (tx *Tx) rollback(discardConn bool) error {
	return tx.seededSession().announce("ROLLBACK", nil, "").ended(tx, tx.plain_rollback(discardConn))
}

func (rs *Rows) nextLocked() (doClose, ok bool) {
	if doClose, ok = rs.plain_nextLocked(); ok {
		rs.seeded.noteRow(rs.lastcols)
	}
	return doClose, ok
}

func (rs *Rows) close(cause error) error {
	statement := rs.seeded
	rs.seeded = nil
	err := rs.plain_close(cause)
	if problem := rs.lasterr; problem != io.EOF && problem != cause && problem != nil {
		statement.closed(problem)
	} else {
		statement.closed(err)
	}
	return err
}

func (s *seededStatement) executed(r Result, err error) (Result, error) { // It takes the result of an Exec.
	if locked, ok := r.(driverResult); ok && s != nil && err == nil {
		s.count, _ = locked.resi.RowsAffected() // Its connection may have another statement by now.
	}
	s.end(err)
	return r, err
}

func (s *seededStatement) queried(rows *Rows, err error) (*Rows, error) { // It takes the result of a query.
	if err != nil {
		s.end(err)
	} else {
		rows.seeded = s.opened()
	}
	return rows, err
}

func (s *seededStatement) begun(tx *Tx, err error) (*Tx, error) { // It takes the result of BeginTx.
	if s != nil && err == nil {
		tx.seeded = s.session
	}
	s.end(err)
	return tx, err
}

// ended takes the result of a commit or a rollback. If that has failed, the driver has ended the transaction.
func (s *seededStatement) ended(tx *Tx, err error) error {
	if s != nil && tx.done.Load() {
		s.session.inBlock = false
	}
	if errors.Is(err, ErrTxDone) || errors.Is(err, driver.ErrBadConn) {
		s.end(nil)
	} else {
		s.end(err)
	}
	return err
}

// seededWords returns the first words of a statement in lower case, padded with empty strings.
func seededWords(sql string) []string {
	sql = strings.TrimSpace(sql)
	for strings.HasPrefix(sql, "--") || strings.HasPrefix(sql, "/*") {
		_, sql, _ = strings.Cut(sql, map[byte]string{'-': "\n", '/': "*/"}[sql[0]])
		sql = strings.TrimSpace(sql)
	}
	head := strings.ToLower(sql[:min(len(sql), 200)])
	return append(strings.Fields(strings.ReplaceAll(head, ";", " ")), "", "", "")
}

func seededIsBegin(sql string) bool {
	verb := seededWords(sql)[0]
	return verb == "begin" || verb == "savepoint"
}

func seededIsWrite(sql string) bool {
	verb := seededWords(sql)[0]
	return verb == "insert" || verb == "update" || verb == "delete" || verb == "replace"
}

// follow tracks the transaction that statements have begun or ended, because a driver does not report it.
func (s *seededSession) follow(sql string) {
	for part := range strings.SplitSeq(sql, ";") {
		switch w := seededWords(part); {
		case w[0] == "begin", w[0] == "savepoint" && !s.inBlock:
			s.inBlock, s.savepoint = true, w[1]
		case w[0] == "create": // An END that follows may close the body of a trigger, and not commit.
			return
		case w[0] == "commit", w[0] == "end", w[0] == "rollback" && w[1] != "to" && w[2] != "to",
			w[0] == "release" && s.savepoint != "" && (w[1] == s.savepoint || w[2] == s.savepoint):
			s.inBlock = false
		}
	}
}
