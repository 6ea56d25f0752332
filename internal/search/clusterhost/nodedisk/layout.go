package nodedisk

// This file has the memory of a disk that only guests use. internal/dev/clayout translates its types and constants to
// guest/trap/layout.h, so run make generate after a change.

const (
	fileBuckets   = 2560
	maxShownFiles = 1 << 20
)

// guestDisk follows shm.Disk in the shared memory. It outlives the processes.
type guestDisk struct {
	started      bool // the first process since the node's latest start has run
	unrecorded   bool // the host wants no records
	instantSyncs bool // a sync takes no time unless the disk is slow

	hasFifos, hasMaps, isWatched, hasWhiteouts bool
	usedFiles, lastNumber                      uint32

	folders   [2032]byte // strings: the test's folder (may be empty), the installed folders, and an empty string
	operation [256]byte  // describes the operation at which the power fails, for the report
	buckets   [fileBuckets]uint32
	files     [maxShownFiles]shownFile
}

// shownFile is what a guest sees of a file in place of its real inode number and time.
type shownFile struct {
	device, inode uint64
	modified      int64  // valid if hasTime is set
	changed       int64  // the ctime; 0 if it equals the modification time
	number        uint32 // 0 until the guest meets the file
	next          uint32 // 1 + the index of the next file of its bucket, or 0
	hasTime       bool
	isRemoved     bool // the file is removed, so the machine may reuse its inode number
	isMapped      bool // the guest may change the file through mmap
	isShm         bool // the file is the folder /dev/shm
	isCopy        bool // the file is a copy of a file of the test or of the real machine; see guest/trap/layers.c
}
