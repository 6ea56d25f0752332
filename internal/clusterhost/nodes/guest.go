package nodes

import (
	"strconv"
	"strings"

	"github.com/windtunnel/windtunnel/internal/control"
	"github.com/windtunnel/windtunnel/internal/dbwire"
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
	muted  bool // their traffic is not recorded
	bytes  int  // of traffic that is recorded
	// callers has the data of frameCallers for the requests that are on their way, by connection, if the run is
	// described.
	callers map[uint64][]string
}

func (c *cluster) noteCallers(f frame) {
	if c.record == nil {
		return
	}
	if c.guests.callers == nil {
		c.guests.callers = map[uint64][]string{}
	}
	c.guests.callers[f.conn] = append(c.guests.callers[f.conn], string(f.data))
}

// takeCallers returns the stack of the next request that arrives on a connection.
func (g *guests) takeCallers(conn uint64) (stack []overlay.Frame) {
	waiting := g.callers[conn]
	if len(waiting) == 0 {
		return nil
	}
	g.callers[conn] = waiting[1:]
	for text := range strings.Lines(waiting[0]) {
		number, file, _ := strings.Cut(strings.TrimSuffix(text, "\n"), " ")
		line, _ := strconv.Atoi(number) // the overlay has written it
		stack = append(stack, overlay.Frame{File: file, Line: line})
	}
	return stack
}

func (g *guests) results() (all []overlay.Guest) {
	for _, guest := range g.all {
		all = append(all, *guest)
	}
	return all
}

// databaseKind returns the kind of a reply of PostgreSQL or a command to Redis, and nothing for other messages.
func databaseKind(from, to *node, data []byte) messageKind {
	var name string
	switch {
	case from.program.Guest != nil && from.program.Guest.Kind == control.Postgres:
		_, name = dbwire.ClassifyReply(dbwire.Postgres, nil, data)
	case to.program.Guest != nil && to.program.Guest.Kind == control.Redis:
		_, name = dbwire.ClassifyReply(dbwire.Redis, data, nil)
	}
	return messageKind(name)
}
