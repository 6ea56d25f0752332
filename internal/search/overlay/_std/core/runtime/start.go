// Added to package runtime by windtunnel: the start of a process, which is all that it does before its first test.

package runtime

import (
	shm "internal/goos"
	"internal/stringslite"
	"unsafe"
)

// seededSelection returns shm.Server.Selection, the test that the host selects after the process has initialised, or ""
// if the host selects none. With a selection, it first ends the start phase by seededEndStart.
//
//go:linkname seededSelection
func seededSelection() string {
	if !seeded.on || seeded.run.Server.SelectionLen == 0 {
		return ""
	}
	if !seeded.startEnded {
		seededEndStart()
	}
	return unsafe.String(&seeded.run.Server.Selection[0], seeded.run.Server.SelectionLen)
}

// seededNoteStartGoroutine is called for each new goroutine of the start. It notes if the program itself starts any.
func seededNoteStartGoroutine(gp *g) {
	function := funcname(findfunc(gp.startpc))
	if !stringslite.HasPrefix(function, "runtime.") && !stringslite.HasPrefix(function, "os/signal.") {
		seededUses(shm.UsesStartGoroutines)
	}
}

// seededPreemptsStart reports whether the current point of the start switches to another goroutine. The seed decides
// that, and also whether switches happen at one point in 2, 4, 16 or 64.
func seededPreemptsStart(b *synctestBubble) bool {
	run := seeded.run
	if run.Flags&shm.FlagPreemptsStart == 0 || b.seeded.runnable.empty() {
		return false
	}
	every := max(uint64(1)<<(seededHash(run.Seed, 0, 1)%4*2), 2)
	return seededHash(run.Seed, run.Points, 1)%every == 0
}

// seededEndStart is called before the first test begins. In a run server it returns once for each run.
func seededEndStart() {
	seeded.startEnded = true
	seededMoveHeap() // makes the addresses of later allocations independent of the start
	run := seeded.run
	if seededNode != nil {
		return
	}
	run.Start.CPU, run.Start.Memory = uint64(seededCPUTime()), seeded.live+seeded.mapped
	if run.ReadsClock != 0 {
		run.Start.Clock |= shm.ClockRead
	}
	if !seededThirdModel() { // true in a replay from version 3 of the simulated machine, or an earlier version
		run.ReadsClock = 0
	}
	seededShareStart()                                 // a run server waits here, and continues once for each run
	seeded.random += run.LateSeed * 0x9e3779b97f4a7c15 // LateSeed takes effect only after the start
	seeded.bubble.seeded.random = seededHash(run.Seed+run.LateSeed, run.Started, 0)
	if run.Server.VariableLen != 0 {
		systemstack(seededSetLateVariable)
	}
}

// seededSetLateVariable sets the environment variable that the host supplies after the start. It overwrites the value
// in place, which needs neither a scheduling point nor an allocation. Package syscall shares the bytes, and sees it.
func seededSetLateVariable() {
	late := unsafe.String(&seeded.run.Server.Variable[0], seeded.run.Server.VariableLen)
	name := late[:stringslite.IndexByte(late, '=')+1]
	for _, variable := range envs {
		if len(variable) == len(late) && stringslite.HasPrefix(variable, name) {
			copy(unsafe.Slice(unsafe.StringData(variable), len(variable)), late)
		}
	}
	seededExportVariable(late)
}
