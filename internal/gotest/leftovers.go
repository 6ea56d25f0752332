package gotest

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/windtunnel/windtunnel/internal/findings/shards"
)

// leftFolder, in the folder of a package, gets what stopped processes have left. The go command ignores it.
const leftFolder = ".windtunnel-left"

// Leftovers clears away the files that a process has made in the folder of its package, or in its testdata, if it was
// stopped before its deferred calls. They would break later runs, and go test.
//
// Only its time says who has made a file, so a file is moved and not removed. It is safe for concurrent use, and
// nil watches nothing.
type Leftovers struct {
	running sync.RWMutex // Each process holds it for reading: a file may belong to any that still runs.

	mu    sync.Mutex          // guards the fields below
	known map[string][]string // the paths in the folder of each package before its first process
	moved []string
}

// Watch is called before a process of a package starts. Call end after it.
func (l *Leftovers) Watch(p Package) (end func(wasStopped bool)) {
	if l == nil || p.Folder == "" {
		return func(bool) {}
	}
	const tick = 20 * time.Millisecond // The times of files have a coarse clock.
	known := l.knownIn(p.Folder)
	l.running.RLock()
	began := time.Now().Add(-tick)
	return func(wasStopped bool) {
		l.running.RUnlock()
		if !wasStopped {
			return
		}
		ended := time.Now()
		left := slices.DeleteFunc(entriesOf(p.Folder), func(path string) bool {
			if slices.Contains(known, path) || p.keeps(path) {
				return true
			}
			info, err := os.Lstat(path)
			return err != nil || info.ModTime().Before(began) || info.ModTime().After(ended)
		})
		if len(left) > 0 {
			l.move(left, filepath.Join(p.Folder, leftFolder))
		}
	}
}

func (l *Leftovers) knownIn(folder string) []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.known == nil {
		l.known = map[string][]string{}
	}
	if _, ok := l.known[folder]; !ok {
		l.known[folder] = entriesOf(folder)
	}
	return l.known[folder]
}

// entriesOf returns the paths in a folder and in its testdata.
func entriesOf(folder string) (paths []string) {
	for _, parent := range []string{folder, filepath.Join(folder, "testdata")} {
		entries, _ := os.ReadDir(parent) // What cannot be read stays.
		for _, entry := range entries {
			paths = append(paths, filepath.Join(parent, entry.Name()))
		}
	}
	return paths
}

// keeps reports whether a new path is more likely the user's or windtunnel's than a test's.
func (p Package) keeps(path string) bool {
	name, below := filepath.Base(path), path+string(filepath.Separator)
	return name == leftFolder || name == ".git" || strings.HasSuffix(name, ".go") || shards.IsFolder(path) ||
		strings.HasPrefix(p.FailureFolder(p.Folder)+string(filepath.Separator), below)
}

// move waits for the other processes, and moves the paths that still exist into a folder. It removes empty folders.
// What cannot be moved stays, as it does when go test is interrupted.
func (l *Leftovers) move(paths []string, folder string) {
	l.running.Lock()
	defer l.running.Unlock()
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, path := range paths {
		if info, err := os.Lstat(path); err != nil || info.IsDir() && os.Remove(path) == nil {
			continue
		}
		target := filepath.Join(folder, filepath.Base(path))
		_ = os.MkdirAll(folder, 0o755)
		_ = os.WriteFile(filepath.Join(folder, ".gitignore"), []byte("*\n"), 0o600)
		_ = os.RemoveAll(target)
		if os.Rename(path, target) == nil && !slices.Contains(l.moved, target) {
			l.moved = append(l.moved, target)
		}
	}
}

// Moved returns where the files are now.
func (l *Leftovers) Moved() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.moved)
}
