// Added to package runtime by windtunnel: the rewinder, a child process of a run server. Runs use its memory, and it
// restores the pages that they write. That is cheaper than a fork for each run, with a page fault for each such page.
//
// The rewinder has a stack that the runtime does not know, and after a run the runtime's memory is in any state. So its
// functions must not check the stack, allocate, or write pointers.

package runtime

import (
	"internal/abi"
	shm "internal/goos"
	"internal/runtime/atomic"
	"internal/runtime/sys"
	"unsafe"
)

const (
	seededRewindPage = 4096
	seededMaxPages   = 1 << 20  // the most pages of writable memory that the process may have
	seededMaxDirty   = 4096     // the most pages that are restored
	seededMaxLeaked  = 16 << 20 // the most bytes that all runs together may map outside the heap
	seededMaxGrowth  = 32 << 20 // bytes that a run can allocate without mapping memory
	seededRetired    = 7        // the exit code of a rewinder that the server is to replace
)

// seededRewinder is in a mapping of its own, which is not restored.
type seededRewinder struct {
	_        sys.NotInHeap
	pristine int32      // a descriptor of the server's /proc/self/mem, which has the original pages
	pagemap  int32      // a descriptor of the rewinder's /proc/self/pagemap
	runStack uintptr    // where the system stack of a run begins
	usage    [18]uint64 // the struct rusage of the last run

	// The server's number of heaps (each collection begins one), program break, number of arenas and seededMetadata.
	regions, brk uintptr
	arenas       int
	metadata     uint64

	// Runs allocate from fresh to freshEnd, in arena. That memory is zero in the server, and stays mapped between runs.
	arena           *heapArena
	fresh, freshEnd uintptr

	leaked         uint64 // bytes that runs have mapped outside the heap
	nAreas, nDirty uintptr
	areas          [512]struct{ lo, hi, first uintptr }   // writable mappings; known[first] is the page at lo
	entries        [8192]uint64                           // a buffer for entries of pagemap
	known          [seededMaxPages]bool                   // the page is in dirty
	dirty          [seededMaxDirty]uintptr                // the addresses of the pages that runs have written
	copies         [seededMaxDirty][seededRewindPage]byte // the server's content of those pages
	maps           [1 << 18]byte                          // a buffer for /proc/self/maps
	stack          [1 << 14]byte                          // the rewinder's stack
}

//go:nosplit
func seededOpenOwn(name string) int32 {
	fd := open(unsafe.StringData(name), _O_RDONLY|_O_CLOEXEC, 0)
	if fd < 0 {
		seededStopServer(shm.ObstacleSystem) // ends the server, because the kernel lacks something that it needs
	}
	return fd
}

// seededMetadata returns the bytes that the runtime has mapped outside the heap.
//
//go:nosplit
func seededMetadata() uint64 {
	m := &memstats
	return uint64(m.stacks_sys + m.mspan_sys + m.mcache_sys + m.buckhash_sys + m.gcMiscSys + m.other_sys)
}

// seededNewRewinder is called by the server.
func seededNewRewinder() *seededRewinder {
	const size = unsafe.Sizeof(seededRewinder{})&^(seededRewindPage-1) + seededRewindPage
	const private, disableHugePages = _MAP_ANON | _MAP_PRIVATE, 41
	seededServerCall(seededCallPrctl, disableHugePages, 1, 0, 0) // One write would dirty 512 pages.
	// A guard page on each side keeps the kernel from merging this mapping with its neighbors.
	memory, err := mmap(nil, size+2*seededRewindPage, _PROT_NONE, private, -1, 0)
	if err == 0 {
		memory, err = mmap(add(memory, seededRewindPage), size, _PROT_READ|_PROT_WRITE, private|_MAP_FIXED, -1, 0)
	}
	r := (*seededRewinder)(memory)
	if err != 0 || !raceenabled && !(r.mapFresh() && r.listAreas()) {
		seededStopServer(shm.ObstacleSystem)
	}
	r.pristine, r.runStack = seededOpenOwn("/proc/self/mem\x00"), (getg().sched.sp-256)&^15
	r.regions, r.arenas, r.brk = seeded.regions, len(mheap_.heapArenas), seededServerCall(seededCallBrk, 0, 0, 0, 0)
	r.metadata = seededMetadata()
	return r
}

// mapFresh maps the memory from which runs allocate.
func (r *seededRewinder) mapFresh() (ok bool) {
	next := mheap_.curArena.base
	index := arenaIndex(next - 1)
	r.arena = mheap_.arenas[index.l1()][index.l2()]
	r.fresh, r.freshEnd = arenaBase(index)+r.arena.zeroedBase, next+seededMaxGrowth
	if r.freshEnd >= arenaBase(index)+heapArenaBytes {
		return false
	}
	const flags = _MAP_ANON | _MAP_PRIVATE | _MAP_FIXED
	_, err := mmap(unsafe.Pointer(next), seededMaxGrowth, _PROT_READ|_PROT_WRITE, flags, -1, 0)
	return err == 0
}

// seededIsMapped reports whether the n bytes at v are heap memory that mapFresh has already mapped for this run.
func seededIsMapped(v unsafe.Pointer, n uintptr) bool {
	r := seededServer.rewinder
	return seededServer.serving && uintptr(v) >= r.fresh && uintptr(v)+n <= r.freshEnd
}

// listAreas lists the writable private mappings except mapFresh's, and reports whether they are within the limits.
func (r *seededRewinder) listAreas() bool {
	file, n := seededOpenOwn("/proc/self/maps\x00"), int32(0)
	for got := int32(1); got != 0; n += got {
		got = read(file, unsafe.Pointer(&r.maps[n]), int32(len(r.maps))-n)
		if got < 0 || int(n+got) == len(r.maps) {
			return false
		}
	}
	closefd(file)
	pages := uintptr(0)
	for at := int32(0); at < n; at++ { // "400000-401000 rw-p ..."
		var ends [2]uintptr
		for i := range ends {
			for ; r.maps[at] >= '0'; at++ {
				ends[i] = ends[i]<<4 | uintptr(r.maps[at]&15+r.maps[at]>>6*9)
			}
			at++
		}
		if ends[0] < r.freshEnd && ends[1] > r.fresh {
			ends[1] = max(ends[0], r.fresh)
		}
		if r.maps[at+1] == 'w' && r.maps[at+3] == 'p' && ends[0] != uintptr(unsafe.Pointer(r)) {
			if int(r.nAreas) == len(r.areas) {
				return false
			}
			a := &r.areas[r.nAreas]
			a.lo, a.hi, a.first = ends[0], ends[1], pages
			r.nAreas, pages = r.nAreas+1, pages+(a.hi-a.lo)/seededRewindPage
		}
		for r.maps[at] != '\n' {
			at++
		}
	}
	return pages <= seededMaxPages
}

// seededRewind is the first function of the rewinder process. It starts a run for each request of the host.
//
//go:nosplit
func seededRewind() {
	r, shared := seededServer.rewinder, &seeded.run.Server
	seededDieWithParent()
	r.pagemap = seededOpenOwn("/proc/self/pagemap\x00")
	for read(seededServer.requests, unsafe.Pointer(&r.entries), 1) == 1 {
		const flags = _CLONE_VM | _CLONE_VFORK | _SIGCHLD
		enter := unsafe.Pointer(abi.FuncPCABIInternal(seededEnterRun))
		pid := uintptr(clone(flags, unsafe.Pointer(r.runStack), nil, nil, enter))
		status, usage := uintptr(unsafe.Pointer(&shared.Status)), uintptr(unsafe.Pointer(&r.usage))
		if int(pid) <= 0 || seededServerCall(seededCallWait, pid, status, 0, usage) != pid {
			seededStopServer(shm.ObstacleSystem)
		}
		seededServerCall(seededCallKill, -pid, _SIGKILL, 0, 0) // kill what is left of the run's process group
		atomic.Store64(&shared.Pid, 0)
		restorable := !raceenabled && r.keepsMappings() // The race detector maps memory without the runtime.
		seededWriteMarker()                             // tells the host that the server is ready for a run
		if !restorable || !r.restore() {
			exit(seededRetired)
		}
	}
	exit(0)
}

// keepsMappings reports whether the next run can use the memory mappings that the last run has left.
//
//go:nosplit
func (r *seededRewinder) keepsMappings() bool {
	r.leaked += seededMetadata() - r.metadata
	obstacle := seeded.run.Start.Obstacle // why the server could not serve the run, if it could not
	return (obstacle == shm.NoObstacle || obstacle == shm.ObstacleRank) && !seededServer.remapped &&
		// A run that a signal killed may have changed a mapping without recording it.
		seeded.run.Server.Status&0x7f == 0 &&
		seeded.collecting == nil && seeded.regions == r.regions && len(mheap_.heapArenas) == r.arenas &&
		r.leaked <= seededMaxLeaked && mheap_.curArena.base <= r.freshEnd &&
		seededServerCall(seededCallBrk, 0, 0, 0, 0) == r.brk
}

// restore gives each page that any run has written the content that it has in the server.
//
//go:nosplit
func (r *seededRewinder) restore() (ok bool) {
	const minorFaults, majorFaults = 8, 9
	if r.usage[minorFaults]+r.usage[majorFaults] > 0 && !r.findDirty() { // The first write to a page is a fault.
		return false
	}
	memclrNoHeapPointers(unsafe.Pointer(r.fresh), r.arena.zeroedBase-r.fresh%heapArenaBytes)
	for i := range r.nDirty {
		i %= seededMaxDirty // A bounds check would need too much stack.
		memmove(unsafe.Pointer(r.dirty[i]), unsafe.Pointer(&r.copies[i]), seededRewindPage)
	}
	// Each run sets serving. If it is still set, the kernel has not reported the dirty pages, and restoring failed.
	return !seededServer.serving
}

// findDirty copies the server's version of each page that the rewinder no longer shares with it.
//
//go:nosplit
func (r *seededRewinder) findDirty() (ok bool) {
	const exclusive, file, swapped = 1 << 56, 1 << 61, 1 << 62
	for i := range r.nAreas {
		a := &r.areas[i%uintptr(len(r.areas))]
		for page, index := a.lo, a.first; page < a.hi; {
			n := min((a.hi-page)/seededRewindPage, uintptr(len(r.entries)))
			to := uintptr(unsafe.Pointer(&r.entries))
			if seededServerCall(seededCallPread, uintptr(r.pagemap), to, 8*n, page/seededRewindPage*8) != 8*n {
				return false
			}
			for j := range n {
				entry, known := r.entries[j%uintptr(len(r.entries))], &r.known[index%seededMaxPages]
				if entry&(exclusive|swapped) != 0 && entry&file == 0 && !*known {
					if !r.addDirty(page) {
						return false
					}
					*known = true
				}
				page, index = page+seededRewindPage, index+1
			}
		}
	}
	return true
}

//go:nosplit
func (r *seededRewinder) addDirty(page uintptr) (ok bool) {
	at := r.nDirty
	if at >= seededMaxDirty {
		return false
	}
	r.dirty[at], r.nDirty = page, at+1
	to := uintptr(unsafe.Pointer(&r.copies[at]))
	return seededServerCall(seededCallPread, uintptr(r.pristine), to, seededRewindPage, page) == seededRewindPage
}
