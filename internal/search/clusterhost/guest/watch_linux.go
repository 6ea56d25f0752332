package guest

import (
	"encoding/binary"
	"sync"

	"golang.org/x/sys/unix"
)

// A folderWatcher learns from the kernel whether files in a folder may have changed, so that Snapshot.restore need not
// check each file. If the kernel does not let it watch, all folders count as changed.
type folderWatcher struct {
	mu      sync.Mutex       // guards the maps, and the reading of events
	fd      int              // an inotify instance, or -1
	folders map[int32]uint64 // the inode for each watch that has had no event
	quiet   map[uint64]bool  // the inodes of the folders that have had no event
}

var watcher = sync.OnceValue(func() *folderWatcher {
	fd, err := unix.InotifyInit1(unix.IN_CLOEXEC | unix.IN_NONBLOCK)
	if err != nil {
		fd = -1
	}
	return &folderWatcher{fd: fd, folders: map[int32]uint64{}, quiet: map[uint64]bool{}}
})

// watch begins to watch a folder until its first change. A write through mmap is noticed when the file is closed.
func (w *folderWatcher) watch(path string, inode uint64) {
	const changes = unix.IN_ALL_EVENTS &^ (unix.IN_ACCESS | unix.IN_OPEN | unix.IN_CLOSE_NOWRITE)
	w.mu.Lock()
	defer w.mu.Unlock()
	if id, err := unix.InotifyAddWatch(w.fd, path, changes|unix.IN_ONESHOT); err == nil {
		w.folders[int32(id)], w.quiet[inode] = inode, true
	}
}

// isQuiet reports whether it is sure that nothing in a folder has changed since watch.
func (w *folderWatcher) isQuiet(inode uint64) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	var buffer [4096]byte
	for {
		n, err := unix.Read(w.fd, buffer[:])
		if err != nil {
			return err == unix.EAGAIN && w.quiet[inode]
		}
		for events := buffer[:n]; len(events) > 0; {
			var e unix.InotifyEvent
			_, _ = binary.Decode(events, binary.NativeEndian, &e) // The kernel returns whole events.
			events = events[unix.SizeofInotifyEvent+e.Len:]
			if e.Mask&unix.IN_Q_OVERFLOW != 0 {
				clear(w.quiet)
			}
			delete(w.quiet, w.folders[e.Wd])
			delete(w.folders, e.Wd)
		}
	}
}
