package sourcetree

import (
	"context"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/abi/records"
	"github.com/windtunnel/windtunnel/internal/abi/shm"
)

// maxNeighbors is the size of the largest folder above a module whose entries a copy can reach by "../".
const maxNeighbors = 10_000

// A moduleCopy is a copy of a module, below folders with the names of the module's ancestors. The other entries of
// these folders are links to the user's files, so that a test can read "../" or another module of its workspace.
//
// Unless a comment says otherwise, a path refers to the user's tree, not to the copy.
type moduleCopy struct {
	module *module
	folder ownFolder
	paths  *strings.Replacer // see View.UserPaths

	version uint64            // module.version at the latest update
	files   map[string]copied // all entries except folders; nil before the first update
	links   map[string]string // the symbolic links, and where each leads
	exits   shm.Zones         // the links that lead out of the copy
}

func newCopy(m *module) (*moduleCopy, error) {
	folder, err := newOwnFolder()
	if err != nil {
		return nil, err
	}
	c := &moduleCopy{module: m, folder: folder, links: map[string]string{}}
	root, volume := c.pathOf(m.root), filepath.VolumeName(m.root)
	c.paths = strings.NewReplacer(root, m.name, filepath.ToSlash(root), filepath.ToSlash(m.name),
		c.pathOf(volume), volume)
	if err := folder.MkdirAll(nameOf(m.root), 0o700); err != nil {
		return c, err
	}
	for inner := m.root; inner != filepath.Dir(inner); inner = filepath.Dir(inner) {
		neighbors := entriesOf(filepath.Dir(inner))
		for _, name := range neighbors[:min(len(neighbors), maxNeighbors)] {
			path := filepath.Join(filepath.Dir(inner), name)
			_ = folder.Symlink(path, nameOf(path)) // Windows may refuse. A test that needs the link then runs in place.
		}
	}
	return c, nil
}

// nameOf returns the name that a path has within the folder of a copy.
func nameOf(path string) string {
	return filepath.Join(filesName, path[len(filepath.VolumeName(path)):])
}

// pathOf returns the counterpart of a path in the copy.
func (c *moduleCopy) pathOf(path string) string { return filepath.Join(c.folder.path, nameOf(path)) }

// update compares all files with the module, if the copy is new or the module may have changed.
func (c *moduleCopy) update(ctx context.Context) error {
	version := c.module.version.Load()
	if c.files == nil {
		c.files = map[string]copied{}
	} else if c.version == version {
		return nil
	}
	c.version = version
	return (&syncer{moduleCopy: c, ctx: ctx}).run(true)
}

// reset makes the copy equal to the module after a run, and returns a file that the run had left changed, or "". If
// the log names all changes, the cost does not depend on the size of the module.
func (c *moduleCopy) reset(ctx context.Context, log records.Log) (discarded string, _ error) {
	s := syncer{moduleCopy: c, ctx: ctx, changed: map[string]bool{}, routes: map[string][]string{}}
	needsAll := log.Uses.Has(unseen | shm.UsesUnlistedFiles)
	for _, entry := range log.All(records.Changed) {
		name, ok := below(filepath.FromSlash(entry.Name), c.pathOf(c.module.root))
		if !ok {
			needsAll = true
			continue
		}
		path := filepath.Join(c.module.root, name)
		s.changed[path] = true
		for ; path != c.module.root; path = filepath.Dir(path) {
			s.routes[filepath.Dir(path)] = append(s.routes[filepath.Dir(path)], filepath.Base(path))
			needsAll = needsAll || c.links[path] != ""
		}
	}
	err := s.run(needsAll)
	return s.discarded, err
}

// findExits lists the links through which a run could change the user's files: those that lead out of the module, and
// those that lead to a folder with such a link.
func (c *moduleCopy) findExits() error {
	var exits []string
	links := slices.Sorted(maps.Keys(c.links))
	for before := -1; before != len(exits); {
		before = len(exits)
		links = slices.DeleteFunc(links, func(link string) bool {
			target := filepath.ToSlash(c.links[link])
			isExit := !shm.IsBelow(target, filepath.ToSlash(c.module.root)) ||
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
func (c *moduleCopy) remove() {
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
