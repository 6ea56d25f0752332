//go:build race && linux && (amd64 || arm64) && !go1.29

package detector

import (
	"errors"
	"runtime"
	"runtime/debug"
	"sync"
	"unsafe"
)

// Go's detector is LLVM's ThreadSanitizer, of the commit 51bfeff0 in Go 1.26 to 1.28; see runtime/race/README. For
// another commit, read the offsets below from the machine code of OutputReport, ReportRace and ThreadState.

// thread mirrors __tsan::ThreadState, of which each goroutine has one.
type thread struct {
	fastState  uint32
	ignoreSync int32
	_          [0x24c - 8]byte
	id         uint32
}

// ignoreAccesses is the bit of fastState that __tsan::ThreadIgnoreBegin sets. A goroutine is hidden while the bit is
// set: the detector then ignores its accesses and its synchronization.
const ignoreAccesses = 1 << 31

//go:norace
func (t *thread) isHidden() bool { return t.fastState&ignoreAccesses != 0 }

//go:norace
func (t *thread) setHidden(isHidden bool) (wasHidden bool) {
	wasHidden = t.isHidden()
	t.fastState, t.ignoreSync = t.fastState&^ignoreAccesses, 0
	if isHidden {
		t.fastState, t.ignoreSync = t.fastState|ignoreAccesses, 1
	}
	return wasHidden
}

// context mirrors __tsan::Context.
type context struct {
	_                   [0xa00068]byte
	reports             int32 // runtime.RaceErrors
	_                   [0x192 - 0x6c]byte
	suppressEqualStacks bool
	reportBugs          bool
	_                   [7]byte
	haltOnError         bool
}

// reportFile mirrors __sanitizer::ReportFile.
type reportFile struct {
	_          uintptr
	descriptor int32
}

// table has the addresses of the detector's symbols, which only assembly can refer to.
type table struct {
	contextPointer **context
	reportFile     *reportFile
	variables      [4]struct{ begin, end uintptr } // the sections with package variables

	setReportFile, setPrintCallback, reset, resetRange, onPrint uintptr // functions in C's convention
}

func (t table) context() *context { return *t.contextPointer }

func symbols() (t table) {
	loadSymbols(&t)
	return t
}

//go:noescape
func loadSymbols(t *table)

const callStackSize = 64 << 10

var callStack [callStackSize]byte //nolint:unused // assembly uses it

// call calls a function of the detector, on callStack. The caller holds the mutex turn, which allows one Session at a
// time.
func call(function, a, b, c, d uintptr)

// goroutine returns the caller's runtime.g.
func goroutine() *[64]uintptr

// threadWord is the index of the field racectx in a runtime.g.
var threadWord int

//go:norace
//go:nocheckptr
func currentThread() *thread { return *(**thread)(unsafe.Pointer(&goroutine()[threadWord])) }

// layout is the result of checkLayout. A sync.OnceValue would link the detector's symbols into programs that never
// begin a Session.
var layout struct {
	once sync.Once
	err  error
}

// checkLayout finds threadWord. Before anything writes to the detector's memory, it checks that the structs above match
// that memory.
func checkLayout() error {
	for threadWord = range len(goroutine()) {
		if !isThread(goroutineWord(threadWord)) {
			continue
		}
		if c := symbols().context(); !c.reportBugs || int(c.reports) > runtime.RaceErrors() {
			return errors.New("GORACE turns reports off, or the detector's options are not where they are expected")
		}
		reportCount = &symbols().context().reports
		return nil
	}
	return errors.New("the detector's state of a goroutine is not where it is expected")
}

//go:norace
func goroutineWord(index int) uintptr { return goroutine()[index] }

// isThread reports whether an address is the caller's thread state. It tests whether runtime.RaceDisable changes the
// field ignoreSync there.
func isThread(address uintptr) bool {
	address += unsafe.Offsetof(thread{}.ignoreSync)
	before := readOrZero(address)
	runtime.RaceDisable()
	during := readOrZero(address)
	runtime.RaceEnable()
	return before == 0 && during == 1 && readOrZero(address) == 0
}

// readOrZero returns the number at an address, or 0 if no memory is there.
func readOrZero(address uintptr) int32 {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() { _ = recover() }()
	return load(address)
}

// load is in assembly, because the garbage collector must not see its argument as a pointer.
func load(address uintptr) int32

// options says how the detector reports.
type options struct {
	reportFile                       int32
	suppressEqualStacks, haltOnError bool
	// isUncounted makes the callback onPrint set hasReported, and subtract each report from the detector's count of
	// races. The detector holds the lock of the count meanwhile, so a parallel test never sees it rise.
	isUncounted bool
}

func setOptions(o options) (before options) {
	t := symbols()
	c := t.context()
	before = options{t.reportFile.descriptor, c.suppressEqualStacks, c.haltOnError, false}
	if !o.isUncounted {
		t.onPrint = 0
	}
	procPin() // Keeps other goroutines from reporting while only some options are set.
	c.suppressEqualStacks, c.haltOnError = o.suppressEqualStacks, o.haltOnError
	call(t.setReportFile, uintptr(o.reportFile), 0, 0, 0)
	call(t.setPrintCallback, t.onPrint, 0, 0, 0)
	procUnpin()
	return before
}

// The variables of onPrint, the assembly function that the detector calls when it prints a report.
var (
	hasReported bool
	reportCount *int32
)

// takeReported reports whether the detector has printed a race since the last call.
//
//go:norace
func takeReported() (has bool) {
	has, hasReported = hasReported, false
	return has
}

// forgetAccesses resets the detector, as the detector does by itself when its clocks overflow. That reset covers only
// the heap, so the sections with package variables are reset separately.
func forgetAccesses() {
	t := symbols()
	call(t.reset, 0, 0, 0, 0)
	for _, section := range t.variables {
		call(t.resetRange, 0, 0, section.begin, section.end-section.begin)
	}
}

// emptyPools empties each sync.Pool, as two garbage collections do. Otherwise a pooled value, such as the buffer of
// fmt.Sprintf, would add a happens-before edge between two tasks and hide their races. That still happens rarely,
// because all pooled values share 128 edges. No goroutine may be inside a pool meanwhile. GOMAXPROCS 1 ensures this,
// since a goroutine is not preempted there.
func emptyPools() {
	if runtime.GOMAXPROCS(0) != 1 { // Another test has changed GOMAXPROCS, so this is not safe.
		return
	}
	procPin()
	poolCleanup()
	poolCleanup()
	procUnpin()
}

//go:linkname poolCleanup sync.poolCleanup
func poolCleanup()

//go:linkname procPin runtime.procPin
func procPin() int

//go:linkname procUnpin runtime.procUnpin
func procUnpin()
