package nodedisk

import (
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
)

// maxLinks is how many symbolic links a path may pass, as on Linux.
const maxLinks = 40

var errTooManyLinks = errors.New("too many levels of symbolic links")

// resolve returns a name as the node's programs would resolve it: from the root of the disk on, and without symbolic
// links or "..". So whatever links a program has made, the resolved name stays inside the disk's folder.
func (d *Disk) resolve(name string) (string, error) {
	resolved, pending := "/", name
	for links := 0; pending != ""; {
		var part string
		part, pending, _ = strings.Cut(pending, "/")
		next := path.Join(resolved, part)
		target, err := os.Readlink(filepath.Join(d.Folder, next))
		if err != nil { // next is not a link, or does not exist.
			resolved = next
			continue
		}
		links++
		if links > maxLinks {
			return "", &fs.PathError{Op: "open", Path: name, Err: errTooManyLinks}
		}
		if path.IsAbs(target) {
			resolved = "/"
		}
		pending = strings.TrimPrefix(target, d.Folder+"/") + "/" + pending
	}
	return resolved, nil
}

// makeFolders creates the named folders that are missing. They get the time at which the run began, because a program
// must not see the real time.
func (d *Disk) makeFolders(names ...string) error {
	for _, name := range names {
		if _, err := os.Lstat(filepath.Join(d.Folder, name)); err == nil {
			continue
		}
		if err := os.MkdirAll(filepath.Join(d.Folder, name), 0o755); err != nil {
			return err
		}
		if err := d.touch(name, time.Unix(0, shm.Epoch)); err != nil {
			return err
		}
	}
	return nil
}

// touch sets the time of a file with a resolved name, and of all folders above it. It also makes the guest's user their
// owner.
func (d *Disk) touch(name string, now time.Time) error {
	for ; ; name = path.Dir(name) {
		file := filepath.Join(d.Folder, name)
		if d.hasGuest {
			d.memory.Value.guest.forgetTime(file)
		}
		if err := errors.Join(chown(file, d.owner), setModified(file, now.UnixNano())); err != nil || name == "/" {
			return err
		}
	}
}

// ReadFile returns the content of a file, as programs see it. The name begins at the node's root.
func (d *Disk) ReadFile(name string) ([]byte, error) {
	name, err := d.resolve(name)
	if err != nil {
		return nil, err
	}
	return os.ReadFile(filepath.Join(d.Folder, name))
}
