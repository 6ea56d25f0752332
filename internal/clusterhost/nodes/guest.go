package nodes

import (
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
