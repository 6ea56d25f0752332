package sqlite

import (
	"path"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/simlib/db/sqlitefile"
	"github.com/windtunnel/windtunnel/internal/simlib/db/sqltext"
)

// Server replies to the hooks in a service that announce each SQLite statement before it runs. It handles one database
// file, the "compared file", whose content the search compares between runs.
type Server struct {
	path        string // absolute, on the disk of the service
	links       map[uint64]*link
	usage       Usage
	isExclusive bool               // locking_mode is EXCLUSIVE, so a connection may never read the file again.
	saved       []sqlitefile.Image // the copies of the database that Save has made
}

// link is a connection from a hook.
type link struct {
	stream []byte // received bytes that are not yet a whole message
	isBusy bool   // whether a statement, a transaction or a cursor is open
	writes bool   // whether the link's latest statement may write
}

// Usage is what the hooks have announced so far.
type Usage struct {
	Opened bool     // The service has asked about the file.
	Others []string // the paths of the service's other databases; "" for in-memory databases
	Writes int      // grows when a statement that may write begins, and when it ends
}

// unknownFile is the path of a database whose driver reports no path. Such a database counts as the compared file.
const unknownFile = "?"

// NewServer returns the server for the path of the compared file.
func NewServer(file string) *Server {
	return &Server{path: path.Join("/", file), links: map[uint64]*link{}}
}

// Receive takes bytes that have arrived on a link, a connection from a hook, and returns the replies.
func (s *Server) Receive(conn uint64, data []byte) (replies []byte) {
	if s.links[conn] == nil {
		s.links[conn] = &link{}
	}
	l := s.links[conn]
	l.stream = append(l.stream, data...)
	for {
		m, ok := cutMessage(&l.stream)
		if !ok {
			return replies
		}
		replies = append(replies, s.reply(l, m))
		if l.writes && m[0] != fileMessage {
			s.usage.Writes++
		}
	}
}

func (s *Server) reply(l *link, m message) byte {
	const maxOthers = 16
	switch {
	case m[0] == fileMessage && (m[1] == unknownFile || m[1] != "" && path.Join("/", m[1]) == s.path):
		s.usage.Opened = true
		return yesReply
	case m[0] == fileMessage:
		if !slices.Contains(s.usage.Others, m[1]) && len(s.usage.Others) < maxOthers {
			s.usage.Others = append(s.usage.Others, m[1])
		}
		return noReply
	case m[0] == queryMessage:
		sql := strings.ToLower(strings.TrimSpace(m[1]))
		verb := sqltext.Verb(sql)
		l.writes = verb != "select" && verb != "pragma" || strings.Contains(sql, ";")
		s.isExclusive = s.isExclusive || strings.Contains(sql, "locking_mode") && strings.Contains(sql, "exclusive")
		l.isBusy = true
		return proceedReply
	}
	l.isBusy = m[1] != isIdle
	if m.result().isConflict() {
		return conflictReply
	}
	return doneReply
}

// Close forgets a link. The transaction of a process that has ended is over.
func (s *Server) Close(conn uint64) { delete(s.links, conn) }

// IsBusy reports whether the service has an open statement, transaction or cursor, so that the file must not be
// replaced. isLocked checks the locks of the file, and is called only if the service announces no statements.
func (s *Server) IsBusy(isLocked func() bool) bool {
	for _, l := range s.links {
		if l.isBusy {
			return true
		}
	}
	return !s.usage.Opened && isLocked()
}
