package nodes

import (
	"context"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/db/dbwire"
	"github.com/windtunnel/windtunnel/sim/overlay"
)

// A runner runs the windows of a process: a link for a Go program, a guestRunner for an installed server.
type runner interface {
	run()       // lets it run the window that is in its memory
	wait() bool // returns at the end of the window, or false when the process has ended
	stop()      // makes it end where it waits
	close()
}

// guests prepares the files of the installed servers of a run, and records their traffic.
type guests struct {
	ctx    context.Context
	run    *Run
	roster *roster
	all    []*overlay.Guest // in the order in which they were started
	// bytes and mutedBytes count the recorded traffic. What is muted takes no room from the rest.
	bytes, mutedBytes int
	// callers has the shm.FrameCallers of the requests that are on their way, by connection, if the run is described.
	callers map[uint64][]frame
}

func (gs *guests) noteCallers(f frame) {
	if gs.run.Test.Describe {
		gs.callers[f.Conn] = append(gs.callers[f.Conn], f)
	}
}

// requestSegment describes a request that arrives from a client, with its sender if the run is described.
func (gs *guests) requestSegment(client *node, f frame) overlay.Segment {
	s := overlay.Segment{Data: f.Data, At: sinceEpoch(f.At)}
	waiting := gs.callers[f.Conn]
	if len(waiting) == 0 {
		return s
	}
	gs.callers[f.Conn] = waiting[1:]
	s.Goroutine = uint32(waiting[0].Port) // The runtime has put it there.
	if client.binary != "" {
		s.Module = gs.run.Programs.moduleOf(client.binary)
	}
	for text := range strings.Lines(string(waiting[0].Data)) {
		number, file, _ := strings.Cut(strings.TrimSuffix(text, "\n"), " ")
		line, _ := strconv.Atoi(number) // The overlay has written it.
		s.Stack = append(s.Stack, overlay.Frame{File: file, Line: line})
	}
	return s
}

func (gs *guests) results() (all []overlay.Guest) {
	for _, guest := range gs.all {
		all = append(all, *guest)
	}
	return all
}

func (n *node) runsMySQL() bool {
	return n.program.Guest != nil && n.program.Guest.Kind == control.MySQL
}

// databaseKind returns the kind of a reply of PostgreSQL or a command to MySQL or Redis, and else nothing.
func databaseKind(from, to *node, data []byte) messageKind {
	var name string
	switch {
	case from.program.Guest != nil && from.program.Guest.Kind == control.Postgres:
		_, name = dbwire.ClassifyReply(dbwire.Postgres, nil, data)
	case to.runsMySQL():
		_, name = dbwire.ClassifyReply(dbwire.MySQL, data, nil)
	case to.program.Guest != nil && to.program.Guest.Kind == control.Redis:
		_, name = dbwire.ClassifyReply(dbwire.Redis, data, nil)
	}
	return messageKind(name)
}

// kindsOfPrograms has the known servers that a test may also start by StartServer.
var kindsOfPrograms = map[string]control.GuestKind{
	"postgres":     control.Postgres,
	"redis-server": control.Redis, "redis-sentinel": control.Redis,
	"valkey-server": control.Redis, "valkey-sentinel": control.Redis,
}

// serverKind returns which database a node runs, or nothing for any other program.
func (n *node) serverKind() control.GuestKind {
	switch {
	case n.program.Guest == nil:
		return ""
	case n.program.Guest.Kind != "":
		return n.program.Guest.Kind
	}
	return kindsOfPrograms[filepath.Base(n.program.Program)]
}

// isServerTraffic reports whether two nodes run the same database, so that they exchange replication and heartbeats.
// Reports leave these out, and the search aims no fault at one of their messages: there are so many that few faults
// would be left for the requests of clients. Faults of whole nodes and links still hit them.
func isServerTraffic(a, b *node) bool {
	kind := a.serverKind()
	return kind != "" && kind == b.serverKind()
}
