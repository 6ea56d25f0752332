package storage

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"time"

	"go.etcd.io/bbolt"

	"github.com/windtunnel/windtunnel/transport"
)

// OpenStopped opens the ledger of a gate that is stopped, to read it. Nothing in the file changes.
func OpenStopped(folder string) (*File, error) {
	path := filepath.Join(folder, FileName)
	return openToRead(path, lockTimeout)
}

func openToRead(path string, within time.Duration) (f *File, err error) {
	defer reportDamage(path, &err)
	db, err := bbolt.Open(path, 0o600, &bbolt.Options{Timeout: within, ReadOnly: true})
	if err != nil {
		return nil, openError(path, err)
	}
	f = &File{db, path}
	if err = f.Verify(); err == nil { // the open file is locked against writers
		err = db.View(func(tx *bbolt.Tx) error {
			first, _ := tx.Cursor().First()
			if first == nil {
				return nil // the file's creator ended before it stored anything
			}
			if tx.Bucket([]byte(metaBucket)) == nil || tx.Bucket([]byte(recordsBucket)) == nil {
				return fmt.Errorf("ledger: %s is not a ledger", path)
			}
			return nil
		})
	}
	if err != nil {
		return nil, errors.Join(err, db.Close())
	}
	return f, nil
}

// checkExisting refuses a damaged file, because bbolt may crash on it or damage it further. It returns true if the file
// is missing or empty, so that Open will create it.
func checkExisting(path string, within time.Duration) (created bool, err error) {
	info, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) || err == nil && info.Size() == 0 {
		return true, nil
	}
	if err != nil {
		return false, fmt.Errorf("ledger: %w", err)
	}
	f, err := openToRead(path, within)
	if err != nil {
		return false, err
	}
	return false, f.Close()
}

// Size returns the length of the file.
func (f *File) Size() (int64, error) {
	info, err := os.Stat(f.path)
	if err != nil {
		return 0, fmt.Errorf("ledger: %w", err)
	}
	return info.Size(), nil
}

// Verify checks the structure of the whole file, and returns the first error. Open and OpenStopped do so, too.
func (f *File) Verify() error {
	if err := checkFile(f.path); err != nil {
		return fmt.Errorf("ledger: %s is damaged: %w", f.path, err)
	}
	return nil
}

// Backup writes a copy to a new file, which only the owner may read.
func (f *File) Backup(to string) error {
	if _, err := os.Lstat(to); !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("ledger: %s exists: name a new file for the copy", to)
	}
	return replace(to, func(copied string) error {
		file, err := os.OpenFile(copied, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
		if err != nil {
			return err
		}
		err = f.db.View(func(tx *bbolt.Tx) error {
			_, err := tx.WriteTo(file)
			return err
		})
		return errors.Join(err, file.Sync(), file.Close())
	})
}

// maxCompactStep bounds the bytes that Compact writes in one transaction, which it holds in memory.
const maxCompactStep = 16 << 20

// Compact rewrites the ledger of a stopped gate without the space of deleted records. The old file is replaced
// atomically, when the new file is complete. The file keeps its owner, so root may compact the ledger of another user.
func Compact(folder string) (err error) {
	defer reportDamage(filepath.Join(folder, FileName), &err)
	f, err := Open(folder) // also locks the file: a gate cannot start meanwhile
	if err != nil {
		return err
	}
	err = replace(f.path, func(compact string) error {
		_ = os.Remove(compact) // left over if an earlier Compact was killed
		db, err := bbolt.Open(compact, 0o600, nil)
		if err != nil {
			return err
		}
		err = errors.Join(copyOwner(f.path, compact), bbolt.Compact(db, f.db, maxCompactStep), db.Close())
		if runtime.GOOS == "windows" {
			// Windows cannot replace an open file, so close it. If a gate opens the file now, the rename fails for the
			// same reason, so losing the lock is safe.
			err = errors.Join(err, f.Close())
		}
		return err
	})
	return errors.Join(err, f.Close())
}

// temporarySuffix names the file that replace overwrites and removes, so it must not collide with a user's files.
const temporarySuffix = ".windtunnel-tmp"

// replace calls write to fill a temporary file, and renames that file to path when it is complete and synced.
func replace(path string, write func(temporary string) error) error {
	temporary := path + temporarySuffix
	disk, err := transport.OpenDisk(filepath.Dir(path))
	if err == nil {
		err = write(temporary)
	}
	if err == nil {
		err = disk.Rename(filepath.Base(temporary), filepath.Base(path))
	}
	if err == nil {
		err = disk.Sync()
	}
	if err != nil {
		return errors.Join(fmt.Errorf("ledger: %s: %w", path, markDiskFull(err)), removeIfThere(temporary))
	}
	return nil
}

func removeIfThere(path string) error {
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
