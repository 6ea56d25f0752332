package nodedisk

import (
	"io/fs"
	"maps"
	"path"
	"slices"
)

// The bits of st_mode that hold the type of a file.
const (
	typeMask   = 0o170000
	typeFolder = 0o040000
	typeFile   = 0o100000
	typeLink   = 0o120000
)

// maxChanges is how many unsynced changes of a file are tracked. Beyond it, the oldest change reaches the disk, as it
// may at any time on a real system.
const maxChanges = 1024

// inode is a file, a folder or a symbolic link on the simulated disk of a node.
type inode struct {
	mode     uint64 // type and permissions
	modified int64  // ns since 1970
	target   string // where a symbolic link leads

	xattrs           map[string][]byte // extended attributes; the map is replaced, never changed
	attributeChanges []attributeChange // not synced, the oldest first

	names  map[string]*inode // the entries of a folder, as programs see them
	stored map[string]*inode // the entries that have reached the disk

	current content  // the content that programs see
	onDisk  content  // the content that remains if all unsynced changes are lost
	changes []change // the unsynced changes of the content, the oldest first
	mapped  bool     // whether programs also change the file through mmap

	original uint64 // the real inode number of a pre-existing file (see Original) while its content is unchanged, or 0
	source   string // the real file with the content; until load reads it, current and onDisk have only the size

	// changedInOp is the number of the latest operation that changed the inode. allocatedInOp is the number of the
	// latest operation that changed metadata which is needed to find the data, such as the size. See state.sync.
	changedInOp, allocatedInOp uint64

	folder       *inode // with name, one of the file's directory entries, as programs see it; nil if there is none
	name         string
	hadHardLinks bool // whether the file has had several hard links at a time
}

func newInode(mode uint64, modified int64) *inode {
	i := &inode{mode: mode, modified: modified}
	if i.isFolder() {
		i.names, i.stored = map[string]*inode{}, map[string]*inode{}
	}
	return i
}

func (i *inode) isFolder() bool { return i.mode&typeMask == typeFolder }
func (i *inode) isFile() bool   { return i.mode&typeMask == typeFile }

// isPlainFolder reports whether i is a folder that its owner may change, without extended attributes.
func (i *inode) isPlainFolder() bool {
	return i.isFolder() && i.mode&0o700 == 0o700 && len(i.xattrs) == 0
}

// isPlainFile reports whether i is a file with one name that its owner may change, without extended attributes.
func (i *inode) isPlainFile() bool {
	return i.isFile() && i.mode&0o200 != 0 && !i.hadHardLinks && len(i.xattrs) == 0
}

func (i *inode) permissions() fs.FileMode {
	mode := fs.FileMode(i.mode & 0o777)
	for bit, flag := range map[uint64]fs.FileMode{
		0o4000: fs.ModeSetuid, 0o2000: fs.ModeSetgid, 0o1000: fs.ModeSticky,
	} {
		if i.mode&bit != 0 {
			mode |= flag
		}
	}
	return mode
}

// path returns a name of the file from the root on, as programs see it, or "" if the file has no name.
func (i *inode) path() string {
	if i.name == "/" {
		return "/"
	}
	if i.folder == nil {
		return ""
	}
	folder := i.folder.path()
	if folder == "" {
		return ""
	}
	return path.Join(folder, i.name)
}

// findName searches this folder and its subfolders for another hard link to a file that has lost its name. It makes
// that link the file's name, and reports whether it has found one.
func (i *inode) findName(file *inode) bool {
	for _, name := range slices.Sorted(maps.Keys(i.names)) {
		if i.names[name] == file {
			file.folder, file.name = i, name
			return true
		}
		if i.names[name].findName(file) {
			return true
		}
	}
	return false
}

// add tracks an unsynced change that has already been applied to i.current.
func (i *inode) add(c change) {
	if len(i.changes) == maxChanges {
		i.changes[0].applyAll(&i.onDisk)
		i.changes = slices.Delete(i.changes, 0, 1)
	}
	i.changes = append(i.changes, c)
	i.changedInOp = c.number
	if c.resizes {
		i.allocatedInOp = c.number
	}
}

// write applies the record of a write to the visible content, and tracks it as an unsynced change.
func (i *inode) write(r record) {
	if len(r.data) == 0 {
		return
	}
	i.current.write(int64(r.Offset), r.data)
	first, last := int64(r.Offset)/pageSize, (int64(r.Offset)+int64(len(r.data))-1)/pageSize
	c := change{number: r.Number, firstPage: first, offset: int64(r.Offset), size: i.current.size, stack: r.stack}
	for number := first; number <= last; number++ {
		c.pages = append(c.pages, i.current.pages[number])
	}
	i.add(c)
}

func (i *inode) resize(r record) {
	if int64(r.Length) != i.current.size {
		i.current.resize(int64(r.Length))
		i.add(change{number: r.Number, resizes: true, size: int64(r.Length), stack: r.stack})
	}
}

// replace sets the size of the file and the given pages, as unsynced changes of the operation r. numbers are the keys
// of pages, sorted.
func (i *inode) replace(r record, size int64, numbers []int64, pages map[int64]*page) {
	if size != i.current.size {
		r.Length = uint64(size)
		i.resize(r)
	}
	for len(numbers) > 0 {
		c := change{number: r.Number, firstPage: numbers[0], size: size, stack: r.stack}
		for len(numbers) > 0 && numbers[0] == c.firstPage+int64(len(c.pages)) {
			i.current.set(numbers[0], pages[numbers[0]])
			c.pages = append(c.pages, i.current.pages[numbers[0]])
			numbers = numbers[1:]
		}
		i.add(c)
	}
}

// sync applies to i.onDisk what the operations up to the given operation number have written between the offsets from
// and until. It reports whether they have resized the file or allocated pages.
func (i *inode) sync(number uint64, from, until int64) (allocates bool) {
	whole := from == 0 && until >= i.current.size
	last := -1
	for at := range i.changes {
		if i.changes[at].number <= number && (whole || i.changes[at].resizes) {
			last = at // a later change of the size must not be applied before earlier changes
		}
	}
	for at := range i.changes[:last+1] {
		allocates = i.changes[at].applyAll(&i.onDisk) || allocates
	}
	i.changes = slices.Delete(i.changes, 0, last+1)
	if whole {
		return allocates
	}
	var left []change
	for _, c := range i.changes {
		if c.number > number {
			left = append(left, c)
			continue
		}
		start, end := from/pageSize*pageSize, (until+pageSize-1)/pageSize*pageSize
		allocates = c.apply(&i.onDisk, start, end) || allocates
		left = append(left, c.without(start, end)...)
	}
	i.changes = left
	return allocates
}

// dropUnsynced drops and returns the unsynced changes up to the given operation number, as a failed fsync does: they
// count as written, although they never reach the disk.
func (i *inode) dropUnsynced(number uint64) (forgotten []change) {
	for len(i.changes) > 0 && i.changes[0].number <= number {
		forgotten, i.changes = append(forgotten, i.changes[0]), i.changes[1:]
	}
	return forgotten
}
