// Added to package runtime by windtunnel: garbage collection and addresses that follow from the seed.

package runtime

import (
	shm "internal/goos"
	"unsafe"
)

const (
	seededMaxGarbage = 256 << 20 // bytes mapped between two collections, unless the live heap is larger
	seededRegion     = 1 << 33   // bytes between the beginnings of two heaps
	seededRaceRegion = 1 << 31   // the same with the race detector, which allows few addresses
)

// seededHoldsGC reports whether no collection may begin now. The times of collections must follow from the seed.
func seededHoldsGC() bool { return seeded.on && seeded.bubble != nil && seeded.collecting == nil }

// seededRefusesGC reports whether the trigger of a collection is ignored. What seededCollect allocates must not start
// another one.
func seededRefusesGC(kind gcTriggerKind) bool {
	return seededHoldsGC() || seeded.collecting != nil && kind != gcTriggerCycle
}

// seededCollect collects garbage while no other goroutine of the program runs. Memory that is free then is returned and
// not used again, because which memory it is may depend on timing.
func seededCollect() {
	gp := getg()
	if raceenabled && seeded.regions*seededRaceRegion >= 0xf<<32 {
		return // no addresses are left for another heap
	}
	seeded.collecting = gp // seeded is the state of the run
	GC()
	// Free the GC work buffers now. The sweeper would free them at a random moment, and the program would reuse their
	// pages.
	for more := true; more; {
		more = freeSomeWbufs(false)
	}
	seededWakeFinalizers()
	scavenge.gcPercentGoal.Store(^uint64(0)) // the runtime need not look for memory to return
	scavenge.memoryLimitGoal.Store(^uint64(0))
	systemstack(func() { mheap_.pages.scavenge(^uintptr(0), nil, true) })
	seededMoveHeap()
	seeded.live = gcController.heapMarked
	seeded.mapped = 0
	lock(&sched.sysmonlock) // seededWatch, which the sysmon thread calls, reads this field
	seeded.collecting = nil
	unlock(&sched.sysmonlock)
	gp.preempt = false // any preemption request was served during the collection
	gp.stackguard0 = gp.stack.lo + stackGuard
}

// seededGC replaces runtime.GC. The real runtime.GC lets other goroutines run meanwhile. With shm.FlagBlockingGC,
// seededGC does so too, and first lets delayed finalizers run. Collections take no virtual time, so a finalizer could
// otherwise stay delayed through any number of collections.
func seededGC() {
	const maxTurns = 100 // A finalizer may spin.
	gp := getg()
	blocks := seeded.run.Flags&shm.FlagBlockingGC != 0 && gp.bubble != nil && gp != seeded.bubble.root
	for turn := 0; blocks && turn < maxTurns && seededHurryFinalizers(); turn++ {
		mcall(gosched_m)
	}
	seededCollect()
	if blocks {
		mcall(gosched_m)
	}
}

// seededHurryFinalizers ends the delays of finalizers and cleanups, and reports whether any can run.
func seededHurryFinalizers() (canRun bool) {
	queue := &seeded.bubble.seeded.runnable
	for slot := range queue.used {
		if gp := queue.at(slot); gp != nil && seededRunsFinalizers(gp) {
			gp.seeded.delayed, canRun = 0, true
			queue.set(slot, gp)
		}
	}
	return canRun
}

// seededWakeFinalizers lets finalizers and then cleanups run after a collection, and not whenever the scheduler notices
// them. With one processor, cleanups have one goroutine.
func seededWakeFinalizers() {
	if finalizers := wakefing(); finalizers != nil {
		goready(finalizers, 0)
	}
	if q := &gcCleanups; q.workUnits.Load() > 0 && q.asleep.Load() > 0 {
		lock(&q.lock)
		q.asleep.Add(-1)
		cleanups := q.sleeping.pop()
		unlock(&q.lock)
		goready(cleanups, 0)
	}
}

func seededMapped(n uintptr) { // called when the heap maps n more bytes; enforces the memory limit
	if !seededHoldsGC() {
		return
	}
	seeded.mapped += uint64(n)
	if used := seeded.live + seeded.mapped; used > seeded.run.Limit {
		print("windtunnel: the test uses ", used>>20, " MiB; the limit is ", seeded.run.Limit>>20,
			" MiB, and garbage is collected only when a goroutine synchronises\n")
		throw("windtunnel: out of memory")
	}
}

// seededMoveHeap makes the addresses of all later allocations independent of earlier ones: it drops every cached free
// slot, and moves the heap to a region of its own. Programs see addresses in the order of maps with pointers as keys.
func seededMoveHeap() {
	clearpools()
	gs := make([]*g, len(allgs), max(1<<16, 2*len(allgs)))
	lock(&allglock)
	gs = gs[:len(allgs)]
	for i := range gs { // The race detector would see copy, and report two goroutines that collect.
		gs[i] = allgs[i]
	}
	allgs = gs
	atomicstorep(unsafe.Pointer(&allgptr), unsafe.Pointer(&allgs[0]))
	unlock(&allglock)
	systemstack(func() {
		pp := getg().m.p.ptr()
		seededDropWaiters(pp) // empties the cache of sudogs
		pp.deferpool = pp.deferpoolbuf[:0]
		lock(&sched.gFree.lock)
		ended := pp.gFree.size + sched.gFree.stack.size + sched.gFree.noStack.size // NumGoroutine subtracts them
		pp.gFree, sched.gFree.stack, sched.gFree.noStack = gList{}, gList{}, gList{size: ended}
		unlock(&sched.gFree.lock)
		cache := pp.mcache
		cache.releaseAll()
		stackcache_clear(cache)
		for order := range stackpool {
			lock(&stackpool[order].item.mu)
			for stackpool[order].item.span.first != nil {
				stackpoolalloc(uint8(order))
			}
			unlock(&stackpool[order].item.mu)
		}
		lock(&stackLarge.lock)
		for i := range stackLarge.free {
			stackLarge.free[i].init()
		}
		unlock(&stackLarge.lock)
		generation := mheap_.sweepgen
		for i := range mheap_.central {
			central := &mheap_.central[i].mcentral
			for s := central.partialSwept(generation).pop(); s != nil; s = central.partialSwept(generation).pop() {
				central.fullSwept(generation).push(s)
			}
		}
		lock(&mheap_.lock)
		pp.pcache.flush(&mheap_.pages)
		pp.pcache = pageCache{}
		for {
			if address, _ := mheap_.pages.alloc(1); address == 0 {
				break
			}
		}
		hint := (*arenaHint)(mheap_.arenaHintAlloc.alloc())
		region := uintptr(seededRegion)
		if raceenabled {
			region = seededRaceRegion
		}
		hint.addr = 0x00d0<<32 + seeded.regions*region
		seeded.regions++
		hint.next = mheap_.arenaHints
		mheap_.arenaHints = hint
		mheap_.curArena.base = mheap_.curArena.end
		mheap_.arena = linearAlloc{}
		unlock(&mheap_.lock)
		pp.goidcache, pp.goidcacheend = 0, 0
	})
}
