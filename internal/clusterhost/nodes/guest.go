package nodes

import (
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

// guests is what a run knows of its installed servers.
type guests struct {
	all    []*overlay.Guest // in the order in which they were started
	byNode map[*node]*guestNode
	muted  bool // Reports leave out their traffic.
	// bytes and mutedBytes count the recorded traffic. What is muted takes no room from the rest.
	bytes, mutedBytes int
	// callers has the frameCallers of the requests that are on their way, by connection, if the run is described.
	callers map[uint64][]frame
}

func (c *cluster) noteCallers(f frame) {
	if c.record == nil {
		return
	}
	if c.guests.callers == nil {
		c.guests.callers = map[uint64][]frame{}
	}
	c.guests.callers[f.conn] = append(c.guests.callers[f.conn], f)
}

// requestSegment describes a request that arrives from a client, with its sender if the run is described.
func (c *cluster) requestSegment(client *node, f frame) overlay.Segment {
	s := overlay.Segment{Data: f.data, At: sinceEpoch(f.at)}
	waiting := c.guests.callers[f.conn]
	if len(waiting) == 0 {
		return s
	}
	c.guests.callers[f.conn] = waiting[1:]
	s.Goroutine = uint32(waiting[0].port) // The runtime has put it there.
	if client.binary != "" {
		s.Module = c.Programs.moduleOf(client.binary)
	}
	for text := range strings.Lines(string(waiting[0].data)) {
		number, file, _ := strings.Cut(strings.TrimSuffix(text, "\n"), " ")
		line, _ := strconv.Atoi(number) // The overlay has written it.
		s.Stack = append(s.Stack, overlay.Frame{File: file, Line: line})
	}
	return s
}

func (g *guests) results() (all []overlay.Guest) {
	for _, guest := range g.all {
		all = append(all, *guest)
	}
	return all
}

func (n *node) runsMySQL() bool {
	return n != nil && n.program.Guest != nil && n.program.Guest.Kind == control.MySQL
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
