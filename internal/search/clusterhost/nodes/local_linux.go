package nodes

import (
	"context"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/search/clusterhost/guest"
	"github.com/windtunnel/windtunnel/internal/search/clusterhost/servers"
)

type snapshot = guest.Snapshot

// RunSetupIfAsked does not return if this process was started to run a setup command; see servers.RunSetupIfAsked.
func RunSetupIfAsked() { servers.RunSetupIfAsked() }

// PrepareLocal prepares the local servers: the databases that the code under test expects on localhost. It finds the
// installed servers, creates their logins, and runs the setup command.
func PrepareLocal(ctx context.Context, wanted []LocalServer, docker bool, setup Setup) (*Local, error) {
	l := &Local{servers: wanted, snapshots: map[string]*snapshot{}}
	var all []*servers.SetupServer
	var ports []int
	for _, s := range wanted {
		if s.IsSQLite() {
			l.Versions = append(l.Versions, "")
			continue
		}
		server, err := servers.Find(s.Kind, "", "")
		found := &servers.SetupServer{Server: server, LocalPort: s.Port, Args: s.Args()}
		if err == nil {
			found.Snapshot, err = server.WithLogins(ctx, s.Logins)
		}
		if err != nil {
			return nil, err
		}
		all, ports = append(all, found), append(ports, s.Port)
		l.Versions = append(l.Versions, found.Program.Name+" "+found.Program.Version)
	}
	if docker {
		l.images, ports = findImages(), append(ports, DockerPort)
		l.Docker = l.images.String()
	}
	l.Occupied = servers.OccupiedPort(ports) // a port on which a real program of this computer listens, or 0
	var err error
	runSetup := func() error { return servers.RunSetup(ctx, servers.Setup(setup), all) }
	if i := slices.IndexFunc(wanted, LocalServer.IsSQLite); i >= 0 {
		l.root, l.workingFolder = wanted[i].rootAbove(setup.Folder)
		l.sqliteFiles, err = wanted[i].prepareSQLite(setup, runSetup)
	} else if setup.Command != "" {
		err = runSetup()
	}
	if err != nil {
		return nil, err
	}
	for i, s := range slices.DeleteFunc(slices.Clone(wanted), LocalServer.IsSQLite) {
		l.snapshots[s.Name] = all[i].Snapshot
	}
	return l, nil
}

// startLocal starts a server, and lets it run until it accepts connections.
func (c *cluster) startLocal(s LocalServer) error {
	defer c.outcome.extendDeadline(time.Now())
	if err := c.addNamed(s.Name); err != nil {
		return err
	}
	n := c.roster.named(s.Name)
	r := control.Request{Action: control.Start, Node: s.Name, Args: s.Args(), Guest: &control.Guest{Kind: s.Kind}}
	if err := c.startGuest(n, r); err != nil || n.process == nil {
		return err
	}
	if runner, ok := n.process.link.(*guestRunner); ok {
		return runner.machine.AwaitListener()
	}
	return nil
}

// folderOf returns the folder in which a server starts. usual is the server's default snapshot of initial files; a
// local server gets the snapshot from PrepareLocal instead.
func (gs *guests) folderOf(n *node, usual *snapshot) (*guest.Folder, error) {
	switch {
	case n.guest != nil: // An earlier server has left its files.
		return n.guest.folder, nil
	case gs.run.Local == nil:
		return guest.NewFolder(usual)
	case usual == nil: // Only SQL databases have a default snapshot, with many files.
		return guest.NewSmallFolder(gs.run.Local.snapshots[n.Name])
	}
	return guest.NewFolder(gs.run.Local.snapshots[n.Name])
}
