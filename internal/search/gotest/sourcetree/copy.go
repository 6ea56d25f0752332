package sourcetree

import (
	"context"
	"errors"
	"os"
	"path/filepath"

	"github.com/windtunnel/windtunnel/internal/base/scratch"
	"github.com/windtunnel/windtunnel/internal/process/writes"
)

// maxNeighbors is how many entries of each folder above the repository get a link, so that a test in the copy can reach
// them by "../".
const maxNeighbors = 10_000

// A privateCopy is a copy of a repository in which a test may change files. It lies below folders with the names of the
// repository's ancestors. The other entries of these folders are links to the user's files, so that a test can read a
// module that a replace directive in go.mod names.
//
// Unless a comment says otherwise, a path refers to the user's tree, not to the copy.
type privateCopy struct {
	repository *repository
	// folder stands for the root of the user's file system, and its path has no symbolic links. Its path is short,
	// because tests create Unix sockets in their package. Every change goes through root, so that a link which a test
	// has created cannot redirect a change to the user's files.
	folder string
	root   *os.Root

	version uint64            // repository.version at the latest update
	files   map[string]copied // nil before the first update
}

func newCopy(r *repository) (*privateCopy, error) {
	folder, err := newRunName()
	if err == nil {
		err = os.Mkdir(folder, 0o700)
	}
	if err != nil {
		return nil, err
	}
	c := &privateCopy{repository: r, folder: folder}
	if c.root, err = os.OpenRoot(folder); err != nil {
		return nil, errors.Join(err, os.Remove(folder))
	}
	for _, top := range r.copiedFolders {
		if err := c.root.MkdirAll(nameInCopy(top), 0o700); err != nil {
			return c, err
		}
	}
	for _, inner := range r.copiedFolders {
		for ; inner != filepath.Dir(inner); inner = filepath.Dir(inner) {
			neighbors := entriesOf(filepath.Dir(inner))
			for _, name := range neighbors[:min(len(neighbors), maxNeighbors)] {
				path := filepath.Join(filepath.Dir(inner), name)
				_ = c.root.Symlink(path, nameInCopy(path)) // Windows may refuse. A test that needs the link then fails.
			}
		}
	}
	return c, nil
}

// nameInCopy returns the name that a path has within the folder of a copy.
func nameInCopy(path string) string { return filepath.Join(".", path[len(filepath.VolumeName(path)):]) }

// pathOf returns the counterpart of a path in the copy.
func (c *privateCopy) pathOf(path string) string { return filepath.Join(c.folder, nameInCopy(path)) }

// update makes all files of the copy equal to the repository, if the copy is new or the repository may have changed.
func (c *privateCopy) update(ctx context.Context) error {
	version := c.repository.version.Load()
	if c.files == nil {
		c.files = map[string]copied{}
		for _, top := range c.repository.copiedFolders {
			c.files[top] = copied{own: lstat(c.pathOf(top))} // own has the attributes of the copy
		}
	} else if c.version == version {
		return nil
	}
	c.version = version
	return (&syncer{privateCopy: c, ctx: ctx}).run(true)
}

// reset makes the copy equal to the repository after a run, and returns a file that the run had left changed, or "".
// record lists the paths that the run has written. If it is complete, the cost does not depend on the size of the
// repository.
func (c *privateCopy) reset(ctx context.Context, record writes.Record) (discarded string, _ error) {
	s := syncer{privateCopy: c, ctx: ctx, changed: map[string]bool{}, entriesToVisit: map[string][]string{}}
	needsAll := record.IsIncomplete
	for _, changed := range record.Changed {
		name, ok := below(filepath.FromSlash(changed), c.folder)
		if !ok {
			continue
		}
		path := filepath.Join(filepath.VolumeName(c.repository.root)+string(filepath.Separator), name)
		s.changed[path] = true
		if original := c.files[path].original; original != nil && !original.IsDir() {
			_, hasOtherNames := inodeOf(original)
			needsAll = needsAll || hasOtherNames
		}
		for ; path != filepath.Dir(path); path = filepath.Dir(path) {
			s.entriesToVisit[filepath.Dir(path)] = append(s.entriesToVisit[filepath.Dir(path)], filepath.Base(path))
		}
	}
	err := s.run(needsAll)
	return s.discarded, err
}

// remove deletes the copy. It does nothing for nil.
func (c *privateCopy) remove() {
	if c != nil {
		_ = c.root.Close()
		_ = scratch.Remove(c.folder) // The command reports leftover folders when it ends.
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
