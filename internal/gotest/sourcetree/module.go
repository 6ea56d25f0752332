package sourcetree

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/windtunnel/windtunnel/internal/abi/records"
)

// The limits of all copies of a module together. Runs take turns if there is no room for another copy.
const (
	maxBytes   = 4 << 30
	maxEntries = 500_000
)

// A module lends each of its copies to one run at a time.
type module struct {
	name, root string // the module's folder as the go command names it, and with symbolic links resolved
	temporary  string // os.TempDir without links

	version atomic.Uint64 // counts the runs that may have changed the user's files
	omitted sync.Map      // the paths that runs have created among the user's files; copies lack them

	mu       sync.Mutex // guards the fields below
	returned sync.Cond
	idle     []*moduleCopy
	lent     int
	room     int   // the number of copies that may exist; -1: not measured yet
	err      error // why room has become smaller
}

func newModule(folder string) *module {
	m := &module{name: folder, root: withoutLinks(folder), temporary: withoutLinks(os.TempDir()), room: -1}
	m.returned.L = &m.mu
	return m
}

// omits reports whether copies lack a path of the module. TMPDIR, which has the copies, may lie within the module.
func (m *module) omits(path string) bool {
	_, isOmitted := m.omitted.Load(path)
	return isOmitted || path != m.root && filepath.Dir(path) == m.temporary &&
		(m.temporary != m.root || strings.HasPrefix(filepath.Base(path), "windtunnel-"))
}

// outdate marks all copies as stale, so that each is compared with the whole module before its next run. The paths in
// created are left out of all copies.
func (m *module) outdate(created []records.Entry) {
	for _, entry := range created {
		m.omitted.Store(filepath.FromSlash(entry.Name), true)
	}
	m.version.Add(1)
}

// measure returns how many copies fit into the limits.
func (m *module) measure() (copies int, _ error) {
	bytes, entries := int64(1), int64(1)
	err := filepath.WalkDir(m.root, func(path string, entry fs.DirEntry, _ error) error {
		if entry == nil || entry.IsDir() && m.omits(path) {
			return fs.SkipDir
		}
		if info, err := entry.Info(); err == nil {
			bytes, entries = bytes+info.Size(), entries+1
		}
		if bytes > maxBytes || entries > maxEntries {
			return fmt.Errorf("it has more than %d GiB or %d files", maxBytes>>30, maxEntries)
		}
		return nil
	})
	return int(min(maxBytes/bytes, maxEntries/entries)), err
}

// take returns a copy that equals the module, or why none can be made. Return it by put.
func (m *module) take(ctx context.Context) (*moduleCopy, error) {
	for {
		c, err := m.reserve()
		if err != nil {
			return nil, err
		}
		if c == nil {
			c, err = newCopy(m)
		}
		if err == nil {
			err = c.update(ctx)
		}
		if err == nil {
			return c, nil
		}
		c.remove()
		if ctx.Err() != nil {
			m.release(nil, nil)
			return nil, ctx.Err()
		}
		m.release(nil, err)
	}
}

// reserve waits for an idle copy, or for the room to make one, in which case it returns nil.
func (m *module) reserve() (c *moduleCopy, _ error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.room < 0 {
		m.room, m.err = m.measure()
	}
	for m.room > 0 && m.lent >= m.room {
		m.returned.Wait()
	}
	if m.room == 0 {
		return nil, m.err
	}
	m.lent++
	if last := len(m.idle) - 1; last >= 0 {
		c, m.idle = m.idle[last], m.idle[:last]
	}
	return c, nil
}

// release ends a reservation. The copy may be nil. After an error, such as a full disk, no further copy is made.
func (m *module) release(c *moduleCopy, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.lent--
	if c != nil {
		m.idle = append(m.idle, c)
	}
	if err != nil {
		m.room, m.err = min(m.room-1, m.lent+len(m.idle)), err
	}
	m.returned.Broadcast()
}

// put resets a copy after a run. It returns the user's path of a file that the run had left changed, or "".
func (m *module) put(ctx context.Context, c *moduleCopy, log records.Log) (discarded string) {
	discarded, err := c.reset(ctx, log)
	if err != nil { // The next run gets a new copy.
		c.remove()
		c = nil
	}
	m.release(c, nil)
	return discarded
}

func (m *module) close() {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, c := range m.idle {
		c.remove()
	}
	m.idle = nil
}
