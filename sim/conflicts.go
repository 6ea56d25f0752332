package sim

import (
	"slices"

	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/trace"
)

// This file records what a step touches, so that a Picker, the part of a search strategy that chooses the next task,
// can skip equivalent orders. The simulator cannot see memory accesses, so it misses conflicts between tasks that share
// memory without a lock or a Signal. For memory under a lock, recording Lock and Unlock is enough: no other task
// accesses that memory in between.

// Resources that all tasks of a World share. Each lock, Signal, disk and node gets its own bit, as long as there are
// enough bits.
const (
	touchedNotes   choice.Touched = 1 << 63
	touchedNetwork choice.Touched = 1 << 62
	touchedBits                   = 62
)

// touch records that the current step reads or changes some shared resources.
func (w *World) touch(things choice.Touched) { w.readyQueue.touched |= things }

// resourceBit returns the bit of a resource, and assigns it on first use; two resources may share a bit.
func (w *World) resourceBit(known *choice.Touched) choice.Touched {
	if *known == 0 {
		*known = 1 << (w.resources % touchedBits)
		w.resources++
	}
	return *known
}

// touchedByEvent returns what an event itself touches.
func touchedByEvent(kind trace.Kind) choice.Touched {
	switch kind {
	case trace.Step, trace.Start, trace.End, trace.Log, trace.Disk:
		return 0 // the code that starts a task or uses a disk records its own accesses
	case trace.Note:
		return touchedNotes
	case trace.Send, trace.Deliver, trace.Drop:
		return touchedNetwork
	}
	return choice.Everything
}

// touchWorkloadEnd records what the end of a workload task touches. The end of the last workload task ends the run, and
// so decides how far the background tasks get.
func (w *World) touchWorkloadEnd() {
	if w.readyQueue.picker == nil {
		return
	}
	for _, node := range w.nodes {
		if node.env != nil && slices.ContainsFunc(node.env.tasks, (*task).isBackground) {
			w.touch(choice.Everything)
			return
		}
	}
}

func (t *task) isBackground() bool { return !t.workload }
