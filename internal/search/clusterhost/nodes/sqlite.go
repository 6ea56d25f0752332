package nodes

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/simlib/db/sqlite"
	"github.com/windtunnel/windtunnel/internal/simlib/db/sqlitefile"
)

// This file has the host's access to the SQLite file that a service has on its disk.

// sqliteNode is the state of the node to which a hook in the service announces each SQLite statement before it runs.
// That node has no process.
type sqliteNode struct {
	*sqlite.Server
	file, service string // the path on the disk, and the node that has the disk
}

// hasSQLite reports whether the programs of a run announce their SQLite statements.
func (r *Run) hasSQLite() bool {
	return r.Local != nil && slices.ContainsFunc(r.Local.servers, LocalServer.IsSQLite)
}

// useSQLite reads, saves or restores the service's SQLite file, or advances its next rowids, as a test has requested.
func (h *controller) useSQLite(n *node, r control.Request) (reply control.Reply, err error) {
	if n.sqlite == nil || h.c.roster.named(n.sqlite.service) == nil {
		return reply, errors.New("no service has a file of SQLite")
	}
	s, disk := n.sqlite, h.c.roster.named(n.sqlite.service).disk
	d := sqlite.Disk{Read: disk.ReadFile, Write: func(name string, data []byte) error {
		return disk.WriteFile(name, data, h.c.run.wallTime(h.c.clock.Now))
	}}
	switch {
	case r.Action == control.ReadSQLite:
		var content sqlite.Content
		// Omit the rows of tables with more than r.Number bytes, and of the tables that r.Args names.
		content, err = s.Read(d, func(t sqlite.Table) bool {
			return t.Bytes <= int64(r.Number) && !slices.Contains(r.Args, t.Name)
		})
		reply.Output, _ = json.Marshal(content) // Encoding plain data cannot fail.
	case r.Action == control.SaveSQLite:
		reply.Code, err = s.Save(d)
	case s.IsBusy(func() bool { return hasTransaction(filepath.Join(disk.Folder, filepath.Join("/", s.file))) }):
		reply.Absent = true // The file is in use, so it is not changed.
	case r.Action == control.RestoreSQLite:
		err = s.Restore(d, r.Number)
	default:
		err = s.Shift(d)
	}
	if err != nil {
		return reply, fmt.Errorf("%s: %w", s.file, err)
	}
	return reply, nil
}

// findSQLite returns the paths of the databases that the programs of a node have created or changed.
func (c *cluster) findSQLite(n *node) (paths [][]byte, _ error) {
	var installed []File
	if c.run.hasLocalServers(n) {
		installed = slices.Concat(c.run.Local.sqliteFiles, c.run.Local.Service.Files)
	}
	err := filepath.WalkDir(n.disk.Folder, func(real string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() || !hasPrefix(real, sqlitefile.Magic) {
			return err
		}
		name := strings.TrimPrefix(real, n.disk.Folder)
		files, err := sqlite.ReadFiles(os.ReadFile, real)
		if len(files.Log) > 0 || !slices.ContainsFunc(installed, func(f File) bool {
			return c.run.Local.pathOf(f) == name && bytes.Equal(f.Data, files.Main)
		}) {
			paths = append(paths, []byte(name))
		}
		return err
	})
	return paths, err
}

// hasPrefix reports whether the content of a file begins with prefix.
func hasPrefix(file, prefix string) bool {
	f, err := os.Open(file)
	if err != nil {
		return false
	}
	defer f.Close()
	head := make([]byte, len(prefix))
	_, _ = f.Read(head) // After a short read, the rest of head is zero and does not match.
	return string(head) == prefix
}
