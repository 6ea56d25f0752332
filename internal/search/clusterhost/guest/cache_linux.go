package guest

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"path/filepath"

	"github.com/windtunnel/windtunnel/internal/base/memo"
	"github.com/windtunnel/windtunnel/internal/base/scratch"
	"github.com/windtunnel/windtunnel/internal/base/usercache"
)

// digest returns a short hash of some texts.
func digest(texts ...string) string {
	hash := sha256.New()
	for _, text := range texts {
		fmt.Fprintf(hash, "%d %s", len(text), text)
	}
	return fmt.Sprintf("%.12x", hash.Sum(nil))
}

// cached returns the path of an entry of the user's cache. If the entry is missing, create makes it at a temporary
// path. Several processes may do that at once.
func cached(name string, create func(path string) error) (string, error) {
	cache, err := usercache.Folder()
	if err != nil {
		return "", err
	}
	path := filepath.Join(cache, "servers", name)
	return path, usercache.Ensure(path, create)
}

// snapshots has the snapshots (saved files of a guest) that this process has loaded.
var snapshots memo.Map[Snapshot]

// Cached returns the snapshot that change produces from a copy of the cached snapshot from, which may be nil. The
// result is kept in the user's cache, so change must do the same for equal keys.
func Cached(from *Snapshot, key []string, change func(*Folder) error) (*Snapshot, error) {
	// libraryDigest identifies the version of windtunnel's C library, which runs inside guests.
	name := "files-" + digest(filepath.Base(cmp.Or(from, &Snapshot{}).path), digest(key...), libraryDigest())
	return snapshots.Get(name, func() (*Snapshot, error) {
		path, err := cached(name, func(path string) error {
			folder, err := NewFolder(from)
			if err != nil {
				return err
			}
			if err = change(folder); err == nil {
				err = folder.CopyTo(path)
			}
			return errors.Join(err, folder.Release())
		})
		if err != nil {
			return nil, err
		}
		return readSnapshot(path)
	})
}

// CachedSnapshot returns the snapshot for a key. The snapshot lasts as long as this process. On the first call with the
// key, create is called to make the snapshot with Machine.Save.
func CachedSnapshot(key string, create func(path string) error) (*Snapshot, error) {
	return snapshots.Get("derived "+key, func() (*Snapshot, error) {
		root, err := workspace()
		if err != nil {
			return nil, err
		}
		path := filepath.Join(root, "snapshot-"+digest(key))
		if err := create(path); err != nil {
			return nil, errors.Join(err, scratch.Remove(path))
		}
		return readSnapshot(path)
	})
}
