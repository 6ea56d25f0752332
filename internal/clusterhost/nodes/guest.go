package nodes

import "github.com/windtunnel/windtunnel/sim/overlay"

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
