package nodes

import (
	"cmp"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/clusterhost/guest"
)

// folderOf returns the folder for a server that starts on a node. It finds the files that earlier ones have left.
func (c *cluster) folderOf(n *node, files *snapshot) (*guest.Folder, error) {
	if earlier := c.guests.byNode[n]; earlier != nil {
		return earlier.folder, nil
	}
	return c.newFolder(n, files)
}

// prepareDisk is called before each start of a server.
func (c *cluster) prepareDisk(n *node) error {
	n.diskErrors = c.diskErrors(n)
	if n.program.Guest.Kind != control.Postgres {
		return nil
	}
	// If the power has failed while PostgreSQL created this file, it refuses to start until an operator removes it.
	return n.disk.RemoveIfEmpty("/data/postmaster.pid")
}

// filesOf says where the server of a node finds its files.
func (c *cluster) filesOf(n *node) guest.Files {
	files := guest.Files{Disk: n.disk}
	if n.program.Guest.Kind == "" {
		files.TestFolder = cmp.Or(c.Test.Folder, ".")
	}
	return files
}
