package sourcetree

import (
	"context"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
	"github.com/windtunnel/windtunnel/internal/process/writes"
)

// maxNeighbors is the size of the largest folder above a repository whose entries a copy can reach by "../".
const maxNeighbors = 10_000

// A privateCopy is a copy of a repository, below folders with the names of the repository's ancestors. The other
// entries of these folders are links to the user's files, so that a test can read a module that replaces another.
//
// Unless a comment says otherwise, a path refers to the user's tree, not to the copy.
type privateCopy struct {
	repository *repository
	folder     ownFolder

	version uint64            // repository.version at the latest update
	files   map[string]copied // all entries except folders; nil before the first update
	links   map[string]string // the symbolic links, and where each leads
	exits   shm.Zones         // the links that lead out of the copy; empty with the firewall, which follows links
}

func newCopy(r *repository) (*privateCopy, error) {
	folder, err := newOwnFolder()
	if err != nil {
		return nil, err
	}
	c := &privateCopy{repository: r, folder: folder, links: map[string]string{}}
	if err := folder.MkdirAll(nameOf(r.root), 0o700); err != nil {
		return c, err
	}
	for inner := r.root; inner != filepath.Dir(inner); inner = filepath.Dir(inner) {
		neighbors := entriesOf(filepath.Dir(inner))
		for _, name := range neighbors[:min(len(neighbors), maxNeighbors)] {
			path := filepath.Join(filepath.Dir(inner), name)
			_ = folder.Symlink(path, nameOf(path)) // Windows may refuse. A test that needs the link then fails.
		}
	}
	return c, nil
}

// nameOf returns the name that a path has within the folder of a copy.
func nameOf(path string) string {
	return filepath.Join(filesName, path[len(filepath.VolumeName(path)):])
}

// pathOf returns the counterpart of a path in the copy.
func (c *privateCopy) pathOf(path string) string { return filepath.Join(c.folder.path, nameOf(path)) }

// update compares all files with the repository, if the copy is new or the repository may have changed.
func (c *privateCopy) update(ctx context.Context) error {
	version := c.repository.version.Load()
	if c.files == nil {
		c.files = map[string]copied{}
	} else if c.version == version {
		return nil
	}
	c.version = version
	return (&syncer{privateCopy: c, ctx: ctx}).run(true)
}

// reset makes the copy equal to the repository after a run, and returns a file that the run had left changed, or "". If
// the record names all changes, the cost does not depend on the size of the repository.
func (c *privateCopy) reset(ctx context.Context, record writes.Record) (discarded string, _ error) {
	s := syncer{privateCopy: c, ctx: ctx, changed: map[string]bool{}, routes: map[string][]string{}}
	needsAll := record.IsIncomplete
	for _, changed := range record.Changed {
		name, ok := below(filepath.FromSlash(changed), c.pathOf(c.repository.root))
		if !ok {
			needsAll = true
			continue
		}
		path := filepath.Join(c.repository.root, name)
		s.changed[path] = true
		for ; path != c.repository.root; path = filepath.Dir(path) {
			s.routes[filepath.Dir(path)] = append(s.routes[filepath.Dir(path)], filepath.Base(path))
			needsAll = needsAll || c.links[path] != ""
		}
	}
	err := s.run(needsAll)
	return s.discarded, err
}

// findExits lists the links through which a run could change the user's files: those that lead out of the repository,
// and those that lead to a folder with such a link.
func (c *privateCopy) findExits() error {
	if hasFirewall() {
		return nil
	}
	var exits []string
	links := slices.Sorted(maps.Keys(c.links))
	for before := -1; before != len(exits); {
		before = len(exits)
		links = slices.DeleteFunc(links, func(link string) bool {
			target := filepath.ToSlash(c.links[link])
			isExit := !shm.IsBelow(target, filepath.ToSlash(c.repository.root)) ||
				slices.ContainsFunc(exits, func(exit string) bool { return shm.IsBelow(exit, target) })
			if isExit {
				exits = append(exits, filepath.ToSlash(link))
			}
			return isExit
		})
	}
	c.exits = ""
	for _, exit := range exits {
		c.exits += zoneOf(shm.ZoneLink, c.pathOf(filepath.FromSlash(exit)))
		if len(c.exits) > shm.MaxZones/2 {
			return errors.New("too many of its symbolic links lead out of it")
		}
	}
	return nil
}

// remove does nothing for nil.
func (c *privateCopy) remove() {
	if c != nil {
		c.folder.remove()
	}
}

// entriesOf returns the names in a folder, as far as it can be read.
func entriesOf(folder string) (names []string) {
	entries, _ := os.ReadDir(folder)
	for _, entry := range entries {
		names = append(names, entry.Name())
	}
	return names
}
