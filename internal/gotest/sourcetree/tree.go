package sourcetree

import (
	"cmp"
	"context"
	"path/filepath"
	"strings"
	"sync"

	"github.com/windtunnel/windtunnel/internal/abi/records"
	"github.com/windtunnel/windtunnel/internal/abi/shm"
	"github.com/windtunnel/windtunnel/internal/gotest"
)

// A Tree decides where the runs of a search take place. The zero value is ready, and safe for concurrent use. Close it.
type Tree struct {
	mu       sync.Mutex // guards the fields below, and the fields of each suite that say so
	packages map[string]*suite
	modules  map[string]*module
	writes   Writes
	taken    Writes // the value of writes at the latest TakeWrites
}

// A suite is the state of the tests of one package.
type suite struct {
	module  *module
	folder  string       // of the package, without links
	running sync.RWMutex // A run that must be alone holds it for writing, and all others for reading.

	// Tree.mu guards the fields below.
	modes        map[string]mode // by top-level test
	isSerialized bool
}

// Writes has examples of what runs have written. Its paths are the user's.
type Writes struct {
	Discarded string // a file that a run has left changed in a copy
	Kept      string // a file of the user that a run has tried to change
	NoCopy    error  // why a module could not be copied
}

// Run makes one run of a test by calling process. It calls process again if the run must be repeated elsewhere, such as
// in a copy of the module. Only the last call's result counts. A nil Tree makes one call, in the user's module.
func (t *Tree) Run(ctx context.Context, p gotest.Package, test string, process func(View) Ending) {
	if t == nil || p.Folder == "" {
		process(View{})
		return
	}
	s := t.open(p)
	test, _, _ = strings.Cut(test, "/")
	known := t.advance(s, test, guarded)
	for state, again := (placement{test: known, process: known}), true; again; {
		e, actual := t.runIn(ctx, s, state.process, process)
		if ctx.Err() != nil {
			return
		}
		if actual != state.process {
			state.test, state.process = actual, actual
		}
		state, again = state.next(e)
		known = t.advance(s, test, state.test)
		if state.test == guarded && known != guarded && e.Failed && !e.IsFinal {
			// The process may have seen what another run of the test has just written.
			state.test, state.process, again = known, known, true
		}
	}
}

// RunUnguarded makes one run that the overlay does not stop, such as one of plain go test or in a debugger. It takes
// place where the other runs of the test do. Unknown tests, such as a group, follow the other tests of the package.
func (t *Tree) RunUnguarded(ctx context.Context, p gotest.Package, test string, process func(View)) {
	if t == nil || p.Folder == "" {
		process(View{})
		return
	}
	s := t.open(p)
	test, _, _ = strings.Cut(test, "/")
	t.mu.Lock()
	where, isKnown := s.modes[test]
	if !isKnown || test == "" {
		for _, m := range s.modes {
			where = max(where, m)
		}
	}
	t.mu.Unlock()
	t.runIn(ctx, s, where, func(v View) Ending {
		v.Zones = ""
		process(v)
		return Ending{Log: records.Log{Uses: unseen}}
	})
}

// runIn makes one process, and returns the mode that it has had: inPlace if there is no copy for it.
func (t *Tree) runIn(ctx context.Context, s *suite, where mode, process func(View) Ending) (e Ending, actual mode) {
	var c *moduleCopy
	var seen Writes
	if where.usesCopy() {
		c, seen.NoCopy = s.module.take(ctx)
		if c == nil && ctx.Err() == nil {
			where = inPlace
		}
	}
	lock := s.running.RLocker()
	if where == inPlace || t.isSerialized(s) {
		lock = &s.running
	}
	lock.Lock()
	switch {
	case c != nil:
		e = process(c.view(s.folder))
	case where != inPlace:
		e = process(s.module.view(s.folder, shm.ZoneGuarded))
	default:
		e = process(s.module.view(s.folder, shm.ZoneOpen))
	}
	lock.Unlock()
	escaped, hasEscaped := e.Log.First(records.Escaped)
	if c != nil {
		seen.Discarded = s.module.put(context.WithoutCancel(ctx), c, e.Log)
	} else if hasEscaped || e.Log.Uses.Has(unseen) {
		seen.Kept = filepath.FromSlash(escaped.Name)
		s.module.outdate(e.Log.All(records.Created))
	}
	if ctx.Err() == nil {
		t.note(seen)
	}
	return e, where
}

func (t *Tree) open(p gotest.Package) *suite {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.packages == nil {
		t.packages, t.modules = map[string]*suite{}, map[string]*module{}
		removeAbandoned()
	}
	if t.packages[p.Folder] == nil {
		root, folder := cmp.Or(p.Module, p.Folder), withoutLinks(p.Folder)
		if _, ok := below(folder, withoutLinks(root)); !ok { // The folder of the package is a link.
			root = p.Folder
		}
		if t.modules[root] == nil {
			t.modules[root] = newModule(root)
		}
		t.packages[p.Folder] = &suite{module: t.modules[root], folder: folder, modes: map[string]mode{}}
	}
	return t.packages[p.Folder]
}

// advance gives a test a mode, unless it has a later one, and returns the mode that it has now.
func (t *Tree) advance(s *suite, test string, m mode) mode {
	t.mu.Lock()
	defer t.mu.Unlock()
	s.modes[test] = max(s.modes[test], m)
	return s.modes[test]
}

func (t *Tree) note(seen Writes) {
	t.mu.Lock()
	defer t.mu.Unlock()
	w := t.writes
	t.writes = Writes{cmp.Or(w.Discarded, seen.Discarded), cmp.Or(w.Kept, seen.Kept), cmp.Or(w.NoCopy, seen.NoCopy)}
}

// TakeWrites returns what the runs have written, or nothing if the previous call has returned the same.
func (t *Tree) TakeWrites() Writes {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.taken == t.writes {
		return Writes{}
	}
	t.taken = t.writes
	return t.writes
}

// Serialize lets the runs of a package run one at a time.
func (t *Tree) Serialize(p gotest.Package) {
	s := t.open(p)
	t.mu.Lock()
	defer t.mu.Unlock()
	s.isSerialized = true
}

// IsSerialized reports whether Serialize was called for a package.
func (t *Tree) IsSerialized(p gotest.Package) bool { return t.isSerialized(t.open(p)) }

func (t *Tree) isSerialized(s *suite) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return s.isSerialized
}

// Refresh shows later runs of a package what has changed in the user's module.
func (t *Tree) Refresh(p gotest.Package) { t.open(p).module.outdate(nil) }

// Close removes the copies. No run may be active.
func (t *Tree) Close() {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, m := range t.modules {
		m.close()
	}
}
