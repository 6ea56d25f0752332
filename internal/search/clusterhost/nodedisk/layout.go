package nodedisk

// This file has the part of a disk's shared memory that only guests use. internal/dev/clayout translates its types and
// constants to guest/trap/layout.h, so run make generate after a change.

const (
	fileBuckets   = 2560
	maxShownFiles = 1 << 20
)

// guestDisk follows shm.Disk in the shared memory. It outlives the processes.
type guestDisk struct {
	started      bool // the first process since the node's latest start has run
	unrecorded   bool // the host wants no records of the guest's file operations
	instantSyncs bool // a sync takes no time unless the disk is slow

	// Whether the guest has made a FIFO, mapped a file, watched a file with inotify, or made a whiteout, which hides a
	// file of a lower layer.
	hasFifos, hasMaps, isWatched, hasWhiteouts bool
	// usedFiles is the number of used entries of files, and lastNumber counts the simulated inode numbers so far.
	usedFiles, lastNumber uint32

	folders   [2032]byte          // strings: the test's folder (may be empty), the installed folders, and ""
	operation [256]byte           // describes the operation at which the power fails, for the report
	buckets   [fileBuckets]uint32 // 1 + the index of each hash bucket's first file, or 0
	files     [maxShownFiles]shownFile
}

// shownFile is what a guest sees of a file in place of its real inode number and time.
type shownFile struct {
	device, inode uint64
	modified      int64  // valid if hasTime is set
	changed       int64  // the ctime; 0 if it equals the modification time
	number        uint32 // the simulated inode number; 0 until the guest first accesses the file
	next          uint32 // 1 + the index of the next file of its bucket, or 0
	hasTime       bool
	isRemoved     bool // the file is removed, so the machine may reuse its inode number
	isMapped      bool // the guest may change the file through mmap
	isShm         bool // the file is the folder /dev/shm
	isCopy        bool // the file is a copy of a file of the test or of the real machine; see guest/trap/layers.c
}
