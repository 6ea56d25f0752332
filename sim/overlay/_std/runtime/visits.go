// Added to package runtime by windtunnel: what a search learns from a run. None of it changes the run.

package runtime

import (
	"internal/goarch"
	shm "internal/goos"
	"internal/stringslite"
	"unsafe"
)

const (
	seededMaxFrames = 48 // that are searched for lines of the module
	seededMaxCases  = 4  // of a select statement that are recorded
)

// SeededCover notes that a block of code has run. It is no point, and the race detector does not see it.
//
//go:nosplit
func SeededCover(block uint32) {
	if run := seeded.run; run != nil {
		run.Covered[block%shm.MaxBlocks] = 1
	}
}

// seededCode is what the code at a return address belongs to. It may be several functions that were inlined.
type seededCode struct {
	pc      uintptr
	lines   [2]uint32 // hashes of the innermost lines of the module; 0: none
	library uint32    // the same for a line of a library that these have called
	pool    bool      // a sync.Pool, which goroutines share without affecting each other
}

// seededCodes is a cache, by the hash of the address.
var seededCodes [1 << 12]seededCode

func seededCodeAt(pc uintptr) *seededCode {
	code := &seededCodes[(pc^pc>>12)%uintptr(len(seededCodes))]
	if code.pc == pc {
		return code
	}
	*code = seededCode{pc: pc}
	f := findfunc(pc - 1)
	if !f.valid() {
		return code
	}
	module, own := unsafe.String(&seeded.run.Module[0], seeded.run.ModuleLen), 0
	inlined, frame := newInlineUnwinder(f, pc-1)
	for ; frame.valid() && own < len(code.lines); frame = inlined.next(frame) {
		file, line := inlined.fileLine(frame)
		name := inlined.srcFunc(frame).name()
		switch {
		case stringslite.HasPrefix(file, module) && !stringslite.HasPrefix(file[len(module):], "vendor/"):
			code.lines[own] = seededLineHash(file[len(module):], line)
			own++
		case stringslite.HasPrefix(name, "sync.(*Pool)"):
			code.pool = true
		case own == 0 && code.library == 0 && !seededIsPrimitive(name):
			code.library = seededLineHash("", line)
		}
	}
	return code
}

// seededIsPrimitive reports whether a function is part of an operation by which goroutines synchronise.
func seededIsPrimitive(function string) bool {
	return stringslite.HasPrefix(function, "runtime.") || stringslite.HasPrefix(function, "sync.") ||
		stringslite.HasPrefix(function, "sync/atomic.") || stringslite.HasPrefix(function, "internal/")
}

// seededLineHash returns a hash that is not 0.
func seededLineHash(file string, line int) uint32 {
	hash := uint64(0)
	for i := range len(file) {
		hash = hash*131 + uint64(file[i])
	}
	return uint32(seededHash(hash, uint64(line), 0)) | 1
}

// seededVisit records a point of a goroutine, whose stack begins at a frame pointer.
func seededVisit(gp *g, frame, object uintptr, access shm.Access, cases []scase) {
	if seeded.run.Visits == shm.MaxVisits {
		return
	}
	v := shm.Visit{Goroutine: gp.seeded.id, Point: gp.seeded.points, Access: access, Object: uint64(object)}
	own := 0
	for n := 0; n < seededMaxFrames && own < 2 && frame >= gp.stack.lo && frame < gp.stack.hi; n++ {
		code := seededCodeAt(*(*uintptr)(unsafe.Pointer(frame + goarch.PtrSize)))
		frame = *(*uintptr)(unsafe.Pointer(frame))
		if code.pool && own == 0 {
			return
		}
		if own == 0 && v.Inner == 0 {
			v.Inner = uint16(code.library)
		}
		for _, line := range code.lines {
			if line != 0 && own < 2 {
				v.Site = v.Site*62 + line // odd, as line is
				own++
			}
		}
	}
	if own == 0 && access != shm.Signals { // WaitGroup.Go signals after the function of the module has returned
		return
	}
	recorded := 0
	for _, c := range cases {
		if c.c != nil && c.c.timer == nil && recorded < seededMaxCases {
			v.Object = uint64(uintptr(unsafe.Pointer(c.c)))
			seededAddVisit(v)
			recorded++
		}
	}
	if recorded == 0 {
		seededAddVisit(v)
	}
}

// seededWake records that a goroutine becomes runnable, and which one is the cause.
func seededWake(gp *g) {
	v := shm.Visit{Goroutine: gp.seeded.id, Access: shm.Wakes}
	if waker := getg().m.curg; waker != nil && waker.bubble == gp.bubble && waker != gp.bubble.root {
		v.Object = uint64(waker.seeded.id)
	}
	seededAddVisit(v)
}

func seededAddVisit(v shm.Visit) {
	if b, run := seeded.bubble, seeded.run; run.Visits < shm.MaxVisits {
		v.At = uint64(b.now - b.seeded.began)
		run.FirstVisits[run.Visits] = v
		run.Visits++
	}
}
