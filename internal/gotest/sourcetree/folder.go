package sourcetree

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/gofrs/flock"

	"github.com/windtunnel/windtunnel/internal/process/group"
)

// The entries of an ownFolder.
const (
	lockName   = "lock"            // locked for as long as the search lives
	markerName = "windtunnel-copy" // created once the lock is held; it shows that the folder is windtunnel's
	filesName  = "files"           // stands for the root of the user's file system
)

// An ownFolder is the temporary folder of one copy. Only the user can enter it. Every change goes through an os.Root,
// so no link that a test has left can lead it to the user's files.
type ownFolder struct {
	*os.Root
	path string // without links
	lock *flock.Flock
}

func newOwnFolder() (f ownFolder, err error) {
	if f.path, err = group.TempFolder("copy"); err != nil {
		return f, err
	}
	f.path, _ = filepath.Abs(withoutLinks(f.path)) // If Abs fails, OpenRoot below reports an error.
	f.lock = flock.New(filepath.Join(f.path, lockName))
	if f.Root, err = os.OpenRoot(f.path); err != nil {
		return f, errors.Join(err, os.Remove(f.path))
	}
	if f.lock.Lock() == nil { // On a file system without locks, nobody could tell that the folder is abandoned.
		_ = f.WriteFile(markerName, nil, 0o600)
	}
	return f, nil
}

// removeAll is RemoveAll for a tree that may have read-only folders.
func (f ownFolder) removeAll(name string) error {
	if f.RemoveAll(name) == nil {
		return nil
	}
	_ = fs.WalkDir(f.FS(), filepath.ToSlash(name), func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() {
			_ = f.Chmod(path, 0o700) // RemoveAll reports what remains.
		}
		return nil
	})
	return f.RemoveAll(name)
}

// remove removes the marker last, so that the next search finishes the work if this one is killed.
func (f ownFolder) remove() {
	if errors.Join(f.removeAll(filesName), f.Close(), f.lock.Close()) == nil {
		_ = os.RemoveAll(f.path)
	}
}

// removeAbandoned removes the copies of searches that were killed.
func removeAbandoned() {
	entries, _ := os.ReadDir(os.TempDir()) // If the folder cannot be listed, the abandoned copies stay.
	for _, entry := range entries {
		if !entry.IsDir() || !strings.HasPrefix(entry.Name(), "windtunnel-copy-") {
			continue
		}
		path := filepath.Join(os.TempDir(), entry.Name())
		root, err := os.OpenRoot(path)
		if err != nil {
			continue
		}
		f, isAbandoned := ownFolder{root, path, flock.New(filepath.Join(path, lockName))}, false
		if _, err := f.Lstat(markerName); err == nil {
			isAbandoned, _ = f.lock.TryLock()
		}
		if isAbandoned {
			f.remove()
		} else {
			_ = f.Close()
		}
	}
}
