package nodes

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/db/sqlite"
	"github.com/windtunnel/windtunnel/internal/db/sqlitefile"
)

// This file has the host's access to the file of SQLite that a service has on its disk.

// maxSQLiteBytes bounds the file with which a service starts. The host reads all of it after each order.
const maxSQLiteBytes = 64 << 20

// sqliteNode is what a node keeps that stands for SQLite.
type sqliteNode struct {
	*sqlite.Server
	file, service string // the path on the disk, and the node that has the disk
}

// realPath returns where the machine has the file of a server. A service sees the working folder as its root.
func (s LocalServer) realPath(folder string) string {
	if _, err := os.Stat(s.File); filepath.IsAbs(s.File) && err == nil {
		return s.File
	}
	return filepath.Join(cmp.Or(folder, "."), s.File)
}

func sqliteSuffixes() []string {
	return []string{"", sqlitefile.JournalSuffix, sqlitefile.LogSuffix, sqlitefile.LogIndexSuffix}
}

// readSQLite returns the files with which a service starts: the committed content of a real file, if that exists.
// Empty ones hide its journals.
func (s LocalServer) readSQLite(folder string) (all []File, _ error) {
	real := s.realPath(folder)
	info, err := os.Stat(real)
	switch {
	case s.File == "" || errors.Is(err, fs.ErrNotExist):
		return nil, nil
	case err == nil && info.Size() > maxSQLiteBytes:
		return nil, fmt.Errorf("%s has %d MiB, must have at most %d: search with less data", s.File, info.Size()>>20,
			maxSQLiteBytes>>20)
	}
	files, err := sqlite.ReadFiles(os.ReadFile, real)
	image, damaged := files.Committed()
	if err := cmp.Or(err, damaged); err != nil {
		return nil, fmt.Errorf("--with sqlite:%s: %w", s.File, err)
	}
	for _, suffix := range sqliteSuffixes() {
		if _, err := os.Stat(real + suffix); err == nil {
			all, image = append(all, File{path.Join("/", s.File) + suffix, image}), nil
		}
	}
	return all, nil
}

// installSQLite puts those files on the disk of a node.
func (c *cluster) installSQLite(n *node) (err error) {
	if c.run.hasLocal(n) {
		for _, file := range c.run.Local.sqliteFiles {
			err = cmp.Or(err, n.disk.WriteFile(file.Name, file.Data, c.run.wallTime(c.clock.Now)))
		}
	}
	return err
}

// hasSQLite reports whether the programs of a run announce their statements of SQLite.
func (r *Run) hasSQLite() bool {
	return r.Local != nil && slices.ContainsFunc(r.Local.servers, LocalServer.IsSQLite)
}

// useSQLite does what a test asks for that is about the file.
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
		content, err = s.Read(d, func(t sqlite.Table) bool {
			return t.Bytes <= int64(r.Number) && !slices.Contains(r.Args, t.Name)
		})
		reply.Output, _ = json.Marshal(content) // Plain data cannot fail.
	case r.Action == control.SaveSQLite:
		reply.Code, err = s.Save(d)
	case s.IsBusy():
		reply.Absent = true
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
	if c.run.hasLocal(n) {
		installed = slices.Concat(c.run.Local.sqliteFiles, c.run.Local.Service.Files)
	}
	err := filepath.WalkDir(n.disk.Folder, func(real string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() || !hasPrefix(real, sqlitefile.Magic) {
			return err
		}
		name := strings.TrimPrefix(real, n.disk.Folder)
		files, err := sqlite.ReadFiles(os.ReadFile, real)
		if len(files.Log) > 0 || !slices.ContainsFunc(installed, func(f File) bool {
			return path.Join("/", f.Name) == name && bytes.Equal(f.Data, files.Main)
		}) {
			paths = append(paths, []byte(name))
		}
		return err
	})
	return paths, err
}

func hasPrefix(file, prefix string) bool {
	f, err := os.Open(file)
	if err != nil {
		return false
	}
	defer f.Close()
	head := make([]byte, len(prefix))
	_, _ = f.Read(head) // What is not read stays zero.
	return string(head) == prefix
}
