package dbstate

import (
	"net"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/simlib/db/dbwire"
	"github.com/windtunnel/windtunnel/internal/simlib/db/equivalence"
)

// noServer has the methods of the interface dialect for a database that has no SQL server to connect to. There is no
// spare connection for a Reader to keep open, and no cheap way to tell that the data is unchanged.
type noServer struct{}

func (noServer) openSession(*Reader) *session {
	return &session{noConn{}, func(string) ([]dbwire.Rows, error) { return nil, nil }}
}

func (noServer) hasSpareConnection(*Reader) bool              { return false }
func (noServer) isUnchanged(*Reader, *equivalence.State) bool { return false }

// noConn is a placeholder for the connection of a session without a server.
type noConn struct{ net.Conn }

func (noConn) Close() error                { return nil }
func (noConn) SetDeadline(time.Time) error { return nil }

// noSQLDialect is the dialect of a service that has only Redis. It has no tables to read or save, and no ID sequences
// to shift (advance).
type noSQLDialect struct{ noServer }

func (noSQLDialect) shiftSequences(*Reader)                 {}
func (noSQLDialect) readTables(*Reader, *equivalence.State) {}
func (noSQLDialect) catalog(*Reader) *control.Catalog       { return &control.Catalog{} }
func (noSQLDialect) save(*Reader) (restore func() error)    { return func() error { return nil } }
