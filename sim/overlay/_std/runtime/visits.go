// Added to package runtime by windtunnel: what a search learns from a run. None of it changes the run.

package runtime

import (
	"internal/abi"
	"internal/goarch"
	shm "internal/goos"
	"internal/stringslite"
	"unsafe"
)

const (
	seededMaxFrames = 48 // that are searched for lines of the module
	seededMaxCases  = 4  // of a select statement that are recorded
	// seededMaxForeign is the number of visits after which points without the module on their stack are left out, so
	// that the goroutines of a busy dependency neither displace the module's visits nor slow the run down.
	seededMaxForeign = shm.MaxVisits / 8
)

// SeededCover notes that a block of code has run. It is no point, and the race detector does not see it.
//
//go:nosplit
func SeededCover(block uint32) {
	if run := seeded.run; run != nil {
		run.Covered[block%shm.MaxBlocks] = 1
	}
}

// seededCode is what the code at a return address belongs to. It may be several functions that were inlined. Lines are
// hashes, innermost first, and 0 stands for none.
type seededCode struct {
	pc         uintptr
	module     [2]uint32 // the innermost lines of the module
	dependency [2]uint32 // the innermost lines of dependencies that these have called
	library    uint32    // the innermost line that these have called, of a dependency or of the standard library
	pool       bool      // a sync.Pool, which goroutines share without affecting each other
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
	module, own, foreign := unsafe.String(&seeded.run.Module[0], seeded.run.ModuleLen), 0, 0
	inlined, frame := newInlineUnwinder(f, pc-1)
	for ; frame.valid() && own < len(code.module); frame = inlined.next(frame) {
		file, line := inlined.fileLine(frame)
		name := inlined.srcFunc(frame).name()
		switch {
		case stringslite.HasPrefix(file, module) && !stringslite.HasPrefix(file[len(module):], "vendor/"):
			code.module[own] = seededLineHash(file[len(module):], line)
			own++
		case stringslite.HasPrefix(name, "sync.(*Pool)"):
			code.pool = true
		case own == 0 && !seededIsPrimitive(name):
			if code.library == 0 {
				code.library = seededLineHash("", line)
			}
			if foreign < len(code.dependency) && seededIsDependency(name, file) {
				code.dependency[foreign] = seededLineHash(name, line)
				foreign++
			}
		}
	}
	return code
}

// seededStandard is the folder of the standard library's source, once it is known.
var seededStandard string

// seededIsDependency reports whether a function outside of the module under test belongs to another module. The
// generated main package and windtunnel's own packages do not count.
func seededIsDependency(function, file string) bool {
	if seededStandard == "" {
		pc := abi.FuncPCABIInternal(gopark)
		path, _ := funcline(findfunc(pc), pc)
		seededStandard = stringslite.TrimSuffix(path, "runtime/proc.go")
	}
	return !stringslite.HasPrefix(file, seededStandard) && !stringslite.HasPrefix(function, "main.") &&
		!stringslite.HasPrefix(function, "github.com/windtunnel/windtunnel/")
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
func seededVisit(gp *g, frame, object uintptr, access shm.Access, cases []scase, sends int) {
	if seeded.run.Visits == shm.MaxVisits {
		return
	}
	v := shm.Visit{Goroutine: gp.seeded.id, Point: gp.seeded.points, Access: access, Object: uint64(object)}
	own, foreign := 0, 0
	for n := 0; n < seededMaxFrames && own < 2 && frame >= gp.stack.lo && frame < gp.stack.hi; n++ {
		code := seededCodeAt(*(*uintptr)(unsafe.Pointer(frame + goarch.PtrSize)))
		frame = *(*uintptr)(unsafe.Pointer(frame))
		if code.pool && own == 0 {
			return
		}
		if own == 0 && v.Inner == 0 {
			v.Inner = uint16(code.library)
		}
		for _, line := range code.dependency {
			if line != 0 && own == 0 && foreign < 2 {
				v.Dependency = v.Dependency*62 + line
				foreign++
			}
		}
		for _, line := range code.module {
			if line != 0 && own < 2 {
				v.Site = v.Site*62 + line // odd, as line is
				own++
			}
		}
	}
	// WaitGroup.Go signals after the function of the module has returned.
	if own == 0 && access != shm.Signals && (foreign == 0 || seeded.run.Visits >= seededMaxForeign) {
		return
	}
	v.Timer = seededNextDeadline(gp).tag()
	recorded := 0
	for i, c := range cases {
		if c.c != nil && c.c.timer == nil && recorded < seededMaxCases {
			v.Object, v.Buffer = uint64(uintptr(unsafe.Pointer(c.c))), seededBufferUse(c.c, i < sends)
			seededAddVisit(v)
			recorded++
		}
	}
	if recorded == 0 {
		seededAddVisit(v)
	}
}

// seededBufferUse returns what an operation does with the buffer of a channel.
func seededBufferUse(c *hchan, sends bool) shm.BufferUse {
	switch {
	case c.dataqsiz == 0:
		return shm.NoBuffer
	case sends:
		return shm.Fills
	}
	return shm.Drains
}

// seededWake records that a goroutine becomes runnable, and which one is the cause.
func seededWake(gp *g) {
	v := shm.Visit{Goroutine: gp.seeded.id, Access: shm.Wakes}
	if waker := getg().m.curg; waker != nil && waker.bubble != nil && waker != seeded.bubble.root {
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
