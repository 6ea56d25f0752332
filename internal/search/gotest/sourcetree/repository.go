package sourcetree

import (
	"context"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/windtunnel/windtunnel/internal/process/group"
	"github.com/windtunnel/windtunnel/internal/process/writes"
)

// The limits of all copies of a repository together. Runs take turns if there is no room for another copy.
const (
	maxBytes   = 4 << 30
	maxEntries = 500_000
)

// A repository is the user's source tree. It makes private copies, in which runs may change files, and lends each copy
// to one run at a time.
type repository struct {
	allFolders []string // the repository's folder, and git's folder if that lies elsewhere; symlinks resolved
	module     string   // the folder of the module, as the go command names it
	shared     []string // the folders for temporary files and caches; symlinks resolved
	// name is the folder that is copied, as the user names it, and root is the same folder with symbolic links
	// resolved. If the repository is too large, that folder is just the module. Neither changes once there is a copy.
	name, root    string
	copiedFolders []string // the folders that are copied: allFolders, or only the module

	version atomic.Uint64 // counts the known changes of the user's files

	mu       sync.Mutex // guards the fields below
	returned sync.Cond  // signalled when a reservation ends
	idle     []*privateCopy
	lent     int
	room     int   // the number of copies that may exist; -1: not measured yet
	err      error // why room has become smaller
}

// newRepository returns the repository of a module. A module in the module cache is a repository by itself.
func newRepository(module string, isCached bool, shared []string) *repository {
	r := &repository{module: module, name: module, root: withoutLinks(module), room: -1}
	if around := repositoriesOf(r.root); len(around) > 0 && !isCached {
		up, _ := filepath.Rel(r.root, around[0]) // Both are absolute.
		r.name, r.root = filepath.Join(module, up), around[0]
		if withoutLinks(r.name) != r.root {
			r.name = r.root
		}
	}
	for _, folder := range shared {
		r.shared = append(r.shared, withoutLinks(folder))
	}
	r.allFolders = []string{r.root}
	if git := gitFolderOf(r.root); git != "" && !isBelowAny(git, r.allFolders) {
		r.allFolders = append(r.allFolders, git)
		if _, isInGit := below(r.root, git); isInGit { // A worktree may lie in a bare repository.
			r.allFolders = []string{git}
		}
	}
	r.copiedFolders, r.returned.L = r.allFolders, &r.mu
	return r
}

// omits reports whether a path of the repository is left out of copies. That is so for a cache, and for the content of
// TMPDIR, which contains the copies.
func (r *repository) omits(path string) bool {
	folder := filepath.Dir(path)
	if path == r.root || !slices.Contains(r.shared, folder) {
		return false
	}
	return folder != r.root || group.IsTempName(filepath.Base(path))
}

// measure returns how many copies fit into the limits.
func (r *repository) measure() (copies int, _ error) {
	bytes, entries := int64(1), int64(1)
	count := func(path string, entry fs.DirEntry, _ error) error {
		if entry == nil || entry.IsDir() && r.omits(path) {
			return fs.SkipDir
		}
		if info, err := entry.Info(); err == nil {
			bytes, entries = bytes+info.Size(), entries+1
		}
		if bytes > maxBytes || entries > maxEntries {
			return fmt.Errorf("it has more than %d GiB or %d files", maxBytes>>30, maxEntries)
		}
		return nil
	}
	for _, top := range r.copiedFolders {
		if err := filepath.WalkDir(top, count); err != nil {
			return 0, err
		}
	}
	return int(min(maxBytes/bytes, maxEntries/entries)), nil
}

// take returns a copy that equals the repository, or why none can be made. Return it by put.
func (r *repository) take(ctx context.Context) (*privateCopy, error) {
	for {
		c, err := r.reserve()
		if err != nil {
			return nil, err
		}
		if c == nil {
			c, err = newCopy(r)
		}
		if err == nil {
			err = c.update(ctx)
		}
		if err == nil {
			return c, nil
		}
		c.remove()
		if ctx.Err() != nil {
			r.release(nil, nil)
			return nil, ctx.Err()
		}
		r.release(nil, err)
	}
}

// reserve waits for an idle copy, or for the room to make one, in which case it returns nil.
func (r *repository) reserve() (c *privateCopy, _ error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.room < 0 {
		r.room, r.err = r.measure()
		if r.err != nil && (r.name != r.module || len(r.copiedFolders) > 1) {
			r.name, r.root = r.module, withoutLinks(r.module)
			r.copiedFolders = []string{r.root}
			r.room, r.err = r.measure()
		}
	}
	for r.room > 0 && r.lent >= r.room {
		r.returned.Wait()
	}
	if r.room == 0 {
		return nil, r.err
	}
	r.lent++
	if last := len(r.idle) - 1; last >= 0 {
		c, r.idle = r.idle[last], r.idle[:last]
	}
	return c, nil
}

// release ends a reservation. The copy may be nil. After an error, such as a full disk, no further copy is made.
func (r *repository) release(c *privateCopy, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.lent--
	if c != nil {
		r.idle = append(r.idle, c)
	}
	if err != nil {
		r.room, r.err = min(r.room-1, r.lent+len(r.idle)), err
	}
	r.returned.Broadcast()
}

// put resets a copy after a run. It returns the user's path of a file that the run had left changed, or "".
func (r *repository) put(ctx context.Context, c *privateCopy, record writes.Record) (discarded string) {
	discarded, err := c.reset(ctx, record)
	if err != nil { // The next run gets a new copy.
		c.remove()
		c = nil
	}
	r.release(c, nil)
	return discarded
}

func (r *repository) close() {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, c := range r.idle {
		c.remove()
	}
	r.idle = nil
}
