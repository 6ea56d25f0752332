// Added to package runtime by windtunnel: delays that are drawn at lines of source (shm.Target).

package runtime

import (
	"internal/goarch"
	shm "internal/goos"
	"unsafe"
)

var seededTargets struct {
	taken [shm.MaxTargets]uint64 // the number of delays that each target has drawn
	// cache has the results of seededSpansAt, by the hash of the address.
	cache [1 << 10]struct {
		pc    uintptr
		spans uint32
	}
}

// seededHasTargets reports whether a target may delay a goroutine. A target fires at one in Every points; 0: unused.
func seededHasTargets(gp *g) bool {
	return seeded.run.Targets[0].Every != 0 && seededMayDelay(gp) && seededMayDraw()
}

// seededTargetKind returns the kind of delay that a target draws at a goroutine's point, or 0. Point 0 is its start.
// frame is its frame pointer or, for point 0, its parent's. The function runs on the system stack.
func seededTargetKind(gp *g, point uint32, frame uintptr) uint64 {
	for i := range seeded.run.Targets {
		t := &seeded.run.Targets[i]
		if t.Every == 0 || seededTargets.taken[i] == t.Most || (t.Ranks != 0) != (point == 0) ||
			seededHash(t.Seed, uint64(gp.seeded.id), uint64(point))%t.Every != 0 {
			continue // Ranks means that the target sets the priority of a new goroutine, at point 0.
		}
		if seededIsAtTarget(i, frame) && (point == 0 || t.Kind != shm.Deadline || seededCanHold(gp)) {
			seededTargets.taken[i]++
			return t.Kind // shm.Deadline is a delay until a timer fires, for which seededCanHold is needed
		}
	}
	return 0
}

// seededIsAtTarget reports whether the running goroutine's stack has frames in both line ranges of a target.
func seededIsAtTarget(target int, frame uintptr) bool {
	stack, missing := getg().m.curg.stack, uint32(3)<<(2*target)
	for n := 0; n < seededMaxLogged && missing != 0 && frame >= stack.lo && frame < stack.hi; n++ {
		missing &^= seededSpansAt(*(*uintptr)(unsafe.Pointer(frame + goarch.PtrSize)))
		frame = *(*uintptr)(unsafe.Pointer(frame))
	}
	return missing == 0
}

// seededSpansAt returns two bits for each target, which say whether a return address is in its two line ranges (spans).
func seededSpansAt(pc uintptr) uint32 {
	known := &seededTargets.cache[(pc^pc>>10)%uintptr(len(seededTargets.cache))]
	if known.pc == pc {
		return known.spans
	}
	known.pc, known.spans = pc, 0
	f := findfunc(pc - 1)
	if !f.valid() {
		return 0
	}
	for inlined, frame := newInlineUnwinder(f, pc-1); frame.valid(); frame = inlined.next(frame) {
		name, number := inlined.fileLine(frame)
		file, line := shm.HashFile(name), uint64(number)
		for bit := range 2 * shm.MaxTargets {
			if seeded.run.Targets[bit/2].Spans[bit%2].Has(file, line) {
				known.spans |= 1 << bit
			}
		}
	}
	return known.spans
}
