// Package storage keeps a node's ledger in a file.
//
// A [File] is a bbolt database: a B+ tree whose transactions are atomic and synced, so that its process may be killed
// at any moment. Only one process can have the file open at a time; the operating system releases it when the process
// ends. The file does not shrink when records are deleted, but their space is used again. It holds what jobs hold, such
// as URLs and headers with credentials, and only its owner may read it.
//
//simvet:outside it writes files
package storage

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"

	"github.com/windtunnel/windtunnel/core/ledger"
	"github.com/windtunnel/windtunnel/internal/base/errno"
)

// FileName is the name of a ledger's file in its folder.
const FileName = "ledger.db"

// lockTimeout is how long Open waits for another process to release the file: a process that was just killed may still
// be ending.
const lockTimeout = 2 * time.Second

// The buckets of the file, and the key of the fencing token in metaBucket. Claim raises the token, and Commit refuses
// any other token.
const (
	metaBucket    = "meta"
	recordsBucket = "records"
	tokenKey      = "token"
)

// ErrInUse means that another process has the file open.
var ErrInUse = errors.New("in use by another process")

// File is a ledger in a file. Only one process can have it open.
type File struct {
	db   *bbolt.DB
	path string
}

var _ ledger.Ledger = (*File)(nil)

// Open opens the ledger in a folder, and creates both if they do not exist.
func Open(folder string) (*File, error) { return open(folder, lockTimeout) }

func open(folder string, within time.Duration) (f *File, err error) {
	defer reportDamage(filepath.Join(folder, FileName), &err)
	if err := os.MkdirAll(folder, 0o700); err != nil {
		return nil, fmt.Errorf("ledger: %w", err)
	}
	path := filepath.Join(folder, FileName)
	created, err := checkExisting(path, within)
	if err != nil {
		return nil, err
	}
	db, err := bbolt.Open(path, 0o600, &bbolt.Options{Timeout: within, FreelistType: bbolt.FreelistMapType})
	if err != nil {
		if created && !errors.Is(err, bolterrors.ErrTimeout) {
			removeUnfinished(path)
		}
		return nil, openError(path, err)
	}
	err = db.Update(func(tx *bbolt.Tx) error {
		_, err := tx.CreateBucketIfNotExists([]byte(metaBucket))
		if err == nil {
			_, err = tx.CreateBucketIfNotExists([]byte(recordsBucket))
		}
		return err
	})
	if err != nil {
		return nil, errors.Join(fmt.Errorf("ledger: %s: %w", path, markDiskFull(err)), db.Close())
	}
	return &File{db, path}, nil
}

// removeUnfinished removes a new file that could not be written completely because the disk is full: the next start
// would report it as damaged. It keeps a complete file, which another process may have written since.
func removeUnfinished(path string) {
	const pages = 4 // the size of a new bbolt file
	if info, err := os.Stat(path); err == nil && info.Size() < int64(pages*os.Getpagesize()) {
		_ = os.Remove(path) // if that fails, too, the file is reported as damaged
	}
}

// reportDamage converts a panic to an error. bbolt panics when it reads a damaged page, and has already released its
// transaction when the panic arrives here.
func reportDamage(path string, err *error) {
	if p := recover(); p != nil {
		*err = fmt.Errorf("ledger: %s is damaged: %v", path, p)
	}
}

// openError says why a file cannot be opened.
func openError(path string, err error) error {
	var system *fs.PathError
	switch {
	case errors.Is(err, bolterrors.ErrTimeout):
		return fmt.Errorf("ledger: %s is %w", path, ErrInUse)
	case errors.Is(err, bolterrors.ErrInvalid), errors.Is(err, bolterrors.ErrChecksum),
		errors.Is(err, bolterrors.ErrVersionMismatch), !errors.As(err, &system):
		return fmt.Errorf("ledger: %s is damaged, or not a ledger: %w", path, err)
	}
	return fmt.Errorf("ledger: %w", err)
}

// Close closes the file.
func (f *File) Close() error { return f.db.Close() }

// Claim implements ledger.Ledger.
func (f *File) Claim(context.Context) (token uint64, err error) {
	err = f.update(func(tx *bbolt.Tx) error {
		token = tokenOf(tx) + 1
		return tx.Bucket([]byte(metaBucket)).Put([]byte(tokenKey), binary.BigEndian.AppendUint64(nil, token))
	})
	return token, err
}

func tokenOf(tx *bbolt.Tx) uint64 {
	if value := tx.Bucket([]byte(metaBucket)).Get([]byte(tokenKey)); len(value) == 8 {
		return binary.BigEndian.Uint64(value)
	}
	return 0
}

// Read implements ledger.Ledger.
func (f *File) Read(_ context.Context, each func(key string, value []byte) error) (err error) {
	defer reportDamage(f.path, &err)
	return f.db.View(func(tx *bbolt.Tx) error {
		records := tx.Bucket([]byte(recordsBucket))
		if records == nil {
			return nil // the file has no buckets yet, and openToRead does not create them
		}
		return records.ForEach(func(key, value []byte) error { return each(string(key), value) })
	})
}

// Commit implements ledger.Ledger.
func (f *File) Commit(_ context.Context, token uint64, changes []ledger.Change) error {
	return f.update(func(tx *bbolt.Tx) error {
		if tokenOf(tx) != token {
			return ledger.ErrFenced
		}
		records := tx.Bucket([]byte(recordsBucket))
		for _, c := range changes {
			var err error
			if c.Delete {
				err = records.Delete([]byte(c.Key))
			} else {
				err = records.Put([]byte(c.Key), c.Value)
			}
			if err != nil {
				return fmt.Errorf("record %q: %w", c.Key, err)
			}
		}
		return nil
	})
}

func (f *File) update(change func(*bbolt.Tx) error) (err error) {
	defer reportDamage(f.path, &err)
	err = f.db.Update(change)
	if err == nil || errors.Is(err, ledger.ErrFenced) {
		return err
	}
	return fmt.Errorf("ledger: %s: %w", f.path, markDiskFull(err))
}

// markDiskFull makes the errors of a full disk match ledger.ErrFull.
func markDiskFull(err error) error {
	if errno.Is(err, syscall.ENOSPC) || errors.Is(err, bolterrors.ErrMaxSizeReached) {
		return fmt.Errorf("%w: %w", ledger.ErrFull, err)
	}
	return err
}
