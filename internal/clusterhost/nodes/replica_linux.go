package nodes

import (
	"fmt"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/clusterhost/guest"
)

// baseBackupOf returns the files from which the standbys of a node start.
func (c *cluster) baseBackupOf(primary string) (*guest.Snapshot, error) {
	n := c.named(primary)
	if n == nil || c.guests.byNode[n] == nil || n.program.Guest == nil || n.program.Guest.Kind != control.Postgres {
		return nil, fmt.Errorf("its primary %s runs no PostgreSQL in this cluster", primary)
	}
	return c.guests.byNode[n].files, nil
}

// configure writes the files that give a server its role, before it first starts on a node.
func (g *guestNode) configure(name string, r *control.Guest) (err error) {
	switch {
	case r.Kind == control.Postgres && r.Primary != "":
		err = g.folder.MakeStandby(name, r.Primary)
	case r.Kind == control.Redis && r.Config != "":
		g.program, err = g.program.Configure(g.folder, r.Config)
	}
	return err
}
