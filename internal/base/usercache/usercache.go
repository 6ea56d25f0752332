// Package usercache manages windtunnel's folder in the user's cache: it adds entries atomically, and keeps all of them
// together within one bound. Several processes may use and trim the cache at once.
//
// An entry is a file or a folder, and its modification time is its last use. A process holds an entry that it uses
// in place, such as an overlay, by renewing that time.
//
// Not promised: the cache exceeds its bound between two trims, and by the entries that were held during the last day.
//
//simvet:outside it manages real files
package usercache

import (
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/windtunnel/windtunnel/internal/base/scratch"
)

// Folder returns the folder of the cache, which may not exist yet.
func Folder() (string, error) {
	cache, err := os.UserCacheDir()
	return filepath.Join(cache, "windtunnel"), err
}

// addedBytes is the number of bytes that this process has added since it last trimmed the cache.
var addedBytes atomic.Int64

// Ensure creates an entry unless it exists, and calls Hold. See Create.
func Ensure(path string, create func(draft string) error) error {
	Hold(path) // before the check, so that no other process removes the entry afterwards
	if _, err := os.Stat(path); err == nil {
		return nil
	}
	if err := Create(path, create); err != nil {
		if _, missing := os.Stat(path); missing != nil { // Otherwise another process has been faster.
			return err
		}
	}
	return nil
}

// Create calls a function that makes a file or a folder at the path draft, and then renames that to path. Other
// processes see all of it or nothing.
func Create(path string, create func(draft string) error) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	folder, err := os.MkdirTemp(filepath.Dir(path), draftPrefix)
	if err != nil {
		return err
	}
	defer scratch.Remove(folder)
	draft := filepath.Join(folder, filepath.Base(path))
	if err := create(draft); err != nil {
		return err
	}
	addedBytes.Add(sizeOf(draft))
	Touch(draft)
	return os.Rename(draft, path)
}

// IsFull reports whether this process alone has added as much as the cache may keep.
func IsFull() bool { return addedBytes.Load() >= maxBytes }

// Touch records the use of an entry.
func Touch(path string) {
	_ = os.Chtimes(path, time.Time{}, time.Now()) // The entry may be missing, and the cache read-only.
}

// held has the paths that were passed to Hold.
var held sync.Map

// Hold keeps Trim, in any process, from removing an entry while this process lives. Only the kinds of entries that are
// used in place can be held.
func Hold(path string) {
	Touch(path)
	if _, isHeld := held.LoadOrStore(path, true); !isHeld {
		renewLater(path)
	}
}

func renewLater(path string) {
	time.AfterFunc(time.Minute, func() {
		Touch(path)
		renewLater(path)
	})
}

// sizeOf returns the size of a file, or of the files below a folder. It follows no link.
func sizeOf(path string) (bytes int64) {
	_ = filepath.WalkDir(path, func(_ string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			if info, err := entry.Info(); err == nil { // Another process may have removed the file.
				bytes += max(info.Size(), blockSize)
			}
		}
		return nil
	})
	return bytes
}

// blockSize is the space that a small file takes.
const blockSize = 4096
