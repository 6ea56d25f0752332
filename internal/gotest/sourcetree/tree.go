package sourcetree

import (
	"cmp"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/records"
	"github.com/windtunnel/windtunnel/internal/gotest"
)

// Tree restores the files of the modules of a search. The zero value is ready, and nil restores nothing. It is safe for
// concurrent use.
type Tree struct {
	mu       sync.Mutex // guards the fields below, and the fields of each writer except running
	before   snapshot
	packages map[string]*writer // by folder
	moved    []string           // see TakeMoved
}

// writer is a package whose runs may write files.
type writer struct {
	running sync.RWMutex // Runs hold it for reading until they have to run alone, and from then on for writing.

	isSerialized bool
	left         map[string]bool // the paths that runs have left, up to maxLeft
	pending      []change        // what is not restored yet
	strays       []string        // what is not moved yet
}

// change is a path that a run has changed, with the time at which that run began.
type change struct {
	path  string
	since time.Time
}

const (
	maxLeft = 1024
	tick    = 20 * time.Millisecond // The times of files have a coarse clock.
)

// Run calls process, which makes a run of a package, and then restores what its records name. The runs of a package
// are concurrent until one leaves a file. Run reports whether this run may have seen the file of another.
func (t *Tree) Run(p gotest.Package, process func() (_ records.Log, wasStopped bool)) (disturbed bool) {
	return t.run(p, func(w *writer) []string {
		began := time.Now()
		log, wasStopped := process()
		if wasStopped && w != nil {
			t.mu.Lock()
			defer t.mu.Unlock()
			w.strays = append(w.strays, t.before.strays(p, began.Add(-tick))...)
		}
		return changedPaths(p.Folder, log)
	})
}

// RunPlain is Run for a process without records, such as plain go test. It restores the paths that earlier runs have
// left. The names of those in testdata often have the time, so it also removes what appears beside them meanwhile.
func (t *Tree) RunPlain(p gotest.Package, process func()) {
	t.run(p, func(w *writer) []string {
		left, data := t.leftBy(w), filepath.Join(p.Folder, "testdata")
		before := beside(left, data)
		process()
		return append(left, slices.DeleteFunc(beside(left, data), func(path string) bool {
			return slices.Contains(before, path)
		})...)
	})
}

// beside returns the entries of those folders below data in which some paths lie.
func beside(paths []string, data string) (entries []string) {
	listed := map[string]bool{}
	for _, path := range paths {
		folder := filepath.Dir(path)
		if listed[folder] || !strings.HasPrefix(folder, data+string(filepath.Separator)) {
			continue
		}
		listed[folder] = true
		entries = append(entries, entriesOf(folder)...)
	}
	return entries
}

// entriesOf returns the paths in a folder, which may not exist.
func entriesOf(folder string) (paths []string) {
	entries, _ := os.ReadDir(folder)
	for _, entry := range entries {
		paths = append(paths, filepath.Join(folder, entry.Name()))
	}
	return paths
}

func (t *Tree) run(p gotest.Package, process func(*writer) []string) (disturbed bool) {
	if t == nil || p.Folder == "" {
		process(nil)
		return false
	}
	w := t.open(p)
	w.running.RLock()
	if isShared := !t.runsAlone(w); isShared {
		began := time.Now()
		t.note(w, process(w), began)
		disturbed = t.runsAlone(w)
		w.running.RUnlock()
		if disturbed {
			w.running.Lock()
			defer w.running.Unlock()
			t.restore(p, w)
		}
		return disturbed
	}
	w.running.RUnlock()
	w.running.Lock()
	defer w.running.Unlock()
	t.restore(p, w)
	began := time.Now()
	t.note(w, process(w), began)
	t.restore(p, w)
	return false
}

// open returns the writer of a package. The first call takes its snapshot.
func (t *Tree) open(p gotest.Package) *writer {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.packages == nil {
		t.packages, t.before.entries = map[string]*writer{}, map[string]*entry{}
	}
	if t.packages[p.Folder] == nil {
		t.packages[p.Folder] = &writer{left: map[string]bool{}}
		if !p.Cached {
			t.before.list(p.Folder)
			t.before.list(cmp.Or(p.Module, p.Folder))
			t.before.keep(p.Folder, false)
		}
	}
	return t.packages[p.Folder]
}

// Serialize lets the runs of a package run one at a time, as after one that has left a file.
func (t *Tree) Serialize(p gotest.Package) {
	w := t.open(p)
	t.mu.Lock()
	defer t.mu.Unlock()
	w.isSerialized = true
}

// IsSerialized reports whether Serialize was called for a package.
func (t *Tree) IsSerialized(p gotest.Package) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.packages[p.Folder] != nil && t.packages[p.Folder].isSerialized
}

func (t *Tree) runsAlone(w *writer) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return w.isSerialized || len(w.left)+len(w.strays) > 0
}

func (t *Tree) leftBy(w *writer) []string {
	if w == nil {
		return nil
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.Sorted(maps.Keys(w.left))
}

// note finds the paths that a run has left in another state.
func (t *Tree) note(w *writer, paths []string, began time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, path := range paths {
		if c := (change{path, began.Add(-tick)}); t.before.differs(c.path, c.since) {
			w.pending = append(w.pending, c)
			if len(w.left) < maxLeft {
				w.left[path] = true
			}
		}
	}
}

// restore undoes the pending changes, a file before its folder. No run of the package may be active.
func (t *Tree) restore(p gotest.Package, w *writer) {
	t.mu.Lock()
	defer t.mu.Unlock()
	slices.SortStableFunc(w.pending, func(a, b change) int { return strings.Compare(b.path, a.path) })
	for _, c := range w.pending {
		t.before.restore(c.path, c.since)
	}
	for _, path := range w.strays {
		if target := moveStray(path, filepath.Join(p.Folder, strayFolder)); target != "" {
			t.moved = append(t.moved, target)
		}
	}
	w.pending, w.strays = nil, nil
}

// TakeMoved returns where the files are now that stopped runs have left since the latest call.
func (t *Tree) TakeMoved() (paths []string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	paths, t.moved = slices.Compact(slices.Sorted(slices.Values(t.moved))), nil
	return paths
}

// Left returns a path that a run of a package has left, or "".
func (t *Tree) Left(p gotest.Package) string {
	t.mu.Lock()
	w := t.packages[p.Folder]
	t.mu.Unlock()
	left := t.leftBy(w)
	if len(left) == 0 {
		return ""
	}
	return left[len(left)-1]
}

// changedPaths returns the absolute paths that a process has changed. It has started in a folder.
func changedPaths(folder string, log records.Log) (paths []string) {
	resolve := func(path string) string {
		switch {
		case filepath.IsAbs(path):
			return filepath.Clean(path)
		case folder == "" || path == "":
			return ""
		}
		return filepath.Join(folder, path)
	}
	for _, e := range log.Entries {
		if e.Kind == records.Entered {
			folder = resolve(e.Name)
		} else if e.Kind == records.Changed && resolve(e.Name) != "" {
			paths = append(paths, resolve(e.Name))
		}
	}
	slices.Sort(paths)
	return slices.Compact(paths)
}
