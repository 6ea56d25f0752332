package nodedisk

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
	"github.com/windtunnel/windtunnel/internal/base/scratch"
)

// memory is what a disk shares with its processes. Go programs map only the first part.
type memory struct {
	shm.Disk
	guest guestDisk
}

// keepFiles updates a guest's view of its files after w has replaced the real files. old is the disk's state before
// that. The guest now sees the times that the real files have. Files that were changed in place keep the inode numbers
// that the guest has seen.
func (g *guestDisk) keepFiles(device uint64, old *state, w writer) {
	for i := range g.files[:min(int(g.usedFiles), len(g.files))] {
		file := &g.files[i]
		file.hasTime, file.changed, file.isMapped = false, 0, false
		if now := w.inodes[file.inode]; file.device == device && old.inodes[file.inode] != nil {
			file.isRemoved = now == nil || w.written[now] != ""
		}
	}
}

// forgetFiles clears the inode numbers and times that guests see. It is called when a guest gets a disk that another
// kind of program has used.
func (g *guestDisk) forgetFiles() {
	if g.usedFiles > 0 {
		g.usedFiles = 0
		clear(g.buckets[:])
	}
}

// forgetTime lets a guest see the time that the host has given to a file.
func (g *guestDisk) forgetTime(path string) {
	info, err := os.Lstat(path)
	if err != nil {
		return
	}
	device, number, _ := identify(info)
	for i := range g.files[:min(int(g.usedFiles), len(g.files))] {
		if file := &g.files[i]; file.device == device && file.inode == number {
			file.hasTime, file.changed = false, 0
		}
	}
}

// Guest says how a program that is not written in Go uses a disk.
type Guest struct {
	// Owner is the real user and group of the program. It gets all files. 0 stands for the user of this process.
	Owner int
	// TestFolder is where the program finds the files that the disk lacks, before it looks in the real machine's file
	// system. It may be empty.
	TestFolder string
	// Installed has folders of the machine that the program may read even if they are below /tmp or the like.
	Installed []string
	// InstantSyncs says that a sync takes no time, unless the disk is slow.
	InstantSyncs bool
	// OrderedData says that no file grows without its data, as on ext4 by default. It has no effect with
	// Options.Strict.
	OrderedData bool
	// Unrecorded says that the program records no changes, so that a power cut loses no data.
	Unrecorded bool
}

// PrepareGuest is Prepare for a guest. It only adds three descriptors to the command: the shared memory, and the pipes
// for requests and replies. It reads neither the records of the program's file operations nor the files: most runs
// never need them.
func (d *Disk) PrepareGuest(command *exec.Cmd, g Guest) error {
	d.lock.Lock()
	defer d.lock.Unlock()
	if !d.hasGuest {
		if err := d.handOver(g.Owner); err != nil {
			return err
		}
	}
	d.state.orderedData = g.OrderedData && !d.options.Strict
	shared := &d.memory.Value.guest
	folders := strings.Join(append([]string{g.TestFolder}, g.Installed...), "\x00") + "\x00\x00"
	if copy(shared.folders[:], folders) < len(folders) {
		return fmt.Errorf("the paths of the test and of the program have %d bytes, must have at most %d",
			len(folders), len(shared.folders))
	}
	shared.started, shared.unrecorded, shared.instantSyncs = false, g.Unrecorded, g.InstantSyncs
	return d.connect(command)
}

// handOver prepares the disk for a guest. It updates the state from the records of file operations and from the real
// files, and gives the files to owner, the guest's user. It skips the snapshot files in d.original.
func (d *Disk) handOver(owner int) error {
	original := d.original
	d.original, d.hasGuest, d.owner = nil, true, owner
	defer func() { d.original = original }()
	d.memory.Value.guest.forgetFiles()
	if err := d.applyRecords(); err != nil {
		return err
	}
	// Watched says that the program uses inotify, so the files that it has changed have real times to correct.
	c := comparer{state: d.state, onUnrecorded: func(string) {}, owner: owner, setsTimes: d.shared.Watched != 0}
	if original != nil {
		c.skipped = filepath.Join(d.Folder, original.Info.Name())
	}
	return errors.Join(chown(d.Folder, owner), c.compare(d.state.root, d.Folder))
}

// chown gives a file to a user and to the group with the same number. It does nothing for 0.
func chown(path string, owner int) error {
	if owner == 0 {
		return nil
	}
	return os.Lchown(path, owner, owner)
}

// Move moves the files of the disk to a folder that does not exist yet. No process may use the disk.
func (d *Disk) Move(folder string) error {
	d.lock.Lock()
	defer d.lock.Unlock()
	if folder == d.Folder {
		return nil
	}
	if len(folder) >= len(d.shared.Root) {
		return fmt.Errorf("the path %s is too long for a disk", folder)
	}
	// Links that a Go program has made contain the previous folder. The new folder may also be on another file system.
	if d.shared.Operations > 0 || os.Rename(d.Folder, folder) != nil {
		root, w, err := d.copyTo(folder)
		if err == nil {
			err = scratch.Remove(d.Folder)
		}
		if err != nil {
			return err
		}
		d.state = newState(root, w.inodes, d.options.Strict)
	}
	info, err := os.Stat(folder)
	if err != nil {
		return err
	}
	d.Folder = folder
	d.shared.Device, _, _ = identify(info)
	clear(d.shared.Root[:])
	d.shared.RootLen = uint64(copy(d.shared.Root[:], folder))
	return nil
}

// Original is a file or folder of a snapshot, as it was before a program could change it.
type Original struct {
	Info fs.FileInfo
	// Source is a folder of the machine that has the files of this folder, and never changes.
	Source  string
	Entries []Original
	// Data is the content of a file that Source lacks. It is nil for all other files.
	Data []byte
}

// Adopt registers a folder of a snapshot. Call it after the folder was moved to the root of the disk, and before
// PrepareGuest. The disk adds the folder's files to its state only when it first reads the records of file operations,
// and reads the content of a file only when that file changes.
func (d *Disk) Adopt(folder Original) {
	d.lock.Lock()
	defer d.lock.Unlock()
	d.original = &folder
}

// addOriginal adds an Original to a folder. Its files count as synced, so they survive a power cut.
func (s *state) addOriginal(folder *inode, o Original, source string) {
	_, number, mode := identify(o.Info)
	file, name := newInode(mode, o.Info.ModTime().UnixNano()), o.Info.Name()
	file.folder, file.name, file.original = folder, name, number
	folder.names[name], folder.stored[name], s.inodes[number] = file, file, file
	switch {
	case file.isFolder():
		for _, entry := range o.Entries {
			s.addOriginal(file, entry, o.Source)
		}
	case o.Data != nil:
		file.current.write(0, o.Data)
		file.onDisk = file.current.clone()
	default:
		file.source = source + "/" + name
		file.current.size, file.onDisk.size = o.Info.Size(), o.Info.Size()
	}
}

// load is called before the content of a file changes, and reads the content of an Original. It also changes the
// modification time, because a snapshot assumes that a file with its original time is unchanged.
func (i *inode) load() error {
	if i.original != 0 {
		i.original = 0
		i.modified++
	}
	if i.source == "" {
		return nil
	}
	source, err := os.Open(i.source)
	if err != nil {
		return err
	}
	defer source.Close()
	_, _, i.current.pages, err = differences(source, &content{}, 0, 1<<62)
	i.onDisk, i.source = i.current.clone(), ""
	return err
}
