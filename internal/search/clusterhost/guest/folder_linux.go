package guest

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"

	"github.com/windtunnel/windtunnel/internal/base/scratch"
	"github.com/windtunnel/windtunnel/internal/search/clusterhost/nodedisk"
)

// dataFolder is the subfolder of a simulated disk that has the files of a Snapshot, the files with which a server
// starts.
const dataFolder = "data"

// Folder has the files of a guest, which last across restarts, and its sockets.
type Folder struct {
	path     string
	reusable bool // whether the folder began as a copy of a snapshot

	snapshot *Snapshot
	restored nodedisk.Original // restored has the files as the snapshot has left them.
	used     bool              // used says that files in the subfolders may have changed since the restore.

	disk     *nodedisk.Disk // disk is the node's simulated disk, which attach has moved below path; nil before.
	diskHome string         // diskHome is where the disk's root was before attach moved it.
	hasData  bool           // hasData says that the files of the snapshot are on the disk.
}

// spares are released folders, kept for reuse. There are at most as many as were in use at once.
var spares struct {
	sync.Mutex
	all []*Folder
}

var folderCount atomic.Uint32

// NewFolder returns a copy of a snapshot, or an empty folder for nil.
func NewFolder(s *Snapshot) (*Folder, error) {
	var f *Folder
	spares.Lock()
	if last := len(spares.all) - 1; last >= 0 && s != nil {
		f, spares.all = spares.all[last], spares.all[:last]
	}
	spares.Unlock()
	if f == nil {
		root, err := workspace()
		if err != nil {
			return nil, err
		}
		// Servers keep this path in memory. A fixed length keeps their memory layout the same in each run.
		f = &Folder{path: filepath.Join(root, fmt.Sprintf("%08x", folderCount.Add(1))), reusable: s != nil}
		if err := errors.Join(os.Mkdir(f.path, 0o700), chownToGuestUser(f.path)); err != nil {
			return nil, err
		}
	}
	return f, f.restore(s)
}

// NewSmallFolder is NewFolder for a snapshot with few files, or nil. It does not reuse a released folder, because large
// snapshots gain more from reuse.
func NewSmallFolder(s *Snapshot) (*Folder, error) {
	f, err := NewFolder(nil)
	if err != nil || s == nil {
		return f, err
	}
	return f, f.restore(s)
}

// restore makes the working folder a copy of a snapshot, which may be nil.
func (f *Folder) restore(s *Snapshot) (err error) {
	if s == nil {
		s = &Snapshot{}
	}
	f.snapshot, f.used = s, false
	f.restored, err = s.restore(f.Data(), f.restored)
	return err
}

// Data returns the working folder of a server, which has the files of the snapshot. The server knows it as /data. The
// path changes when the server starts. Until then, the host may write files there, but not in the folders below.
func (f *Folder) Data() string {
	if f.hasData {
		return filepath.Join(f.disk.Folder, dataFolder)
	}
	return filepath.Join(f.path, dataFolder)
}

// attach moves a simulated disk's directory into this folder, where the Unix user that runs guests can reach it. With
// withData, the working folder (see Data) moves onto the disk. Nothing is copied.
func (f *Folder) attach(disk *nodedisk.Disk, withData bool) error {
	if f.disk == disk {
		return nil
	}
	parent, err := filepath.EvalSymlinks(f.path) // the path without symbolic links
	if err != nil {
		return err
	}
	home := disk.Folder
	if err := disk.Move(filepath.Join(parent, "disk")); err != nil {
		return err
	}
	f.disk, f.diskHome = disk, home
	if !withData {
		return nil
	}
	original, err := f.snapshot.describe(f.Data(), f.restored, f.used)
	if err == nil {
		err = os.Rename(f.Data(), filepath.Join(disk.Folder, dataFolder))
	}
	if err != nil {
		return err
	}
	f.hasData, f.used = true, true
	disk.Adopt(original)
	return nil
}

// detach moves the working folder off the disk, and removes all other files of the disk. Afterwards the disk can only
// be closed.
func (f *Folder) detach() error {
	if f.disk == nil {
		return nil
	}
	onDisk, root, hadData := f.Data(), f.disk.Folder, f.hasData
	f.disk.Folder = f.diskHome
	f.disk, f.hasData = nil, false
	if info, err := os.Lstat(onDisk); hadData && err == nil && info.IsDir() { // The guest may have replaced /data.
		if err := os.Rename(onDisk, f.Data()); err != nil {
			return err
		}
	}
	nodedisk.Recycle(root)
	return scratch.Remove(root)
}

// Release removes the folder, or keeps it for reuse. No guest may still be running in it.
func (f *Folder) Release() error {
	if err := f.detach(); err != nil {
		return err
	}
	if !f.reusable {
		return scratch.Remove(f.path)
	}
	spares.Lock()
	defer spares.Unlock()
	spares.all = append(spares.all, f)
	return nil
}

// CopyTo copies the server's files to a new folder.
func (f *Folder) CopyTo(path string) error { return os.CopyFS(path, os.DirFS(f.Data())) }

// AppendFile adds text to a file in the working folder, before the server first starts.
func (f *Folder) AppendFile(name, text string) error {
	path := filepath.Join(f.Data(), name)
	content, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return errors.Join(os.WriteFile(path, append(content, text...), 0o600), chownToGuestUser(path))
}

// Remove removes what matches a pattern in the working folder, before the server first starts.
func (f *Folder) Remove(pattern string) error {
	paths, err := filepath.Glob(filepath.Join(f.Data(), pattern))
	for _, path := range paths {
		err, f.used = errors.Join(err, scratch.RemoveBelow(filepath.Dir(f.Data()), path)), true
	}
	return err
}
