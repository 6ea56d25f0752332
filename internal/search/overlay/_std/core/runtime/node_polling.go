// Added to package runtime by windtunnel: finding the loop of a node that polls without sleeping.
//
// Virtual time jumps only while all goroutines wait, so such a loop makes each virtual second cost real CPU time. The
// loop is only reported. Letting time pass faster would make a long computation miss its timeouts.

package runtime

// seededMaxBusy is how many operations a node may make without ever waiting, before it is taken to poll.
const seededMaxBusy = 3e6

// seededIdleAt is the node's count of operations at the end of the latest window in which no goroutine was runnable.
var seededIdleAt uint64

// seededWatchPolling is called at the end of each window of virtual time that the host grants. If the node has been
// busy for long, it gives the host the stack of the runnable goroutine with the most operations.
func seededWatchPolling(b *synctestBubble) {
	var busiest *g
	for slot := range b.seeded.runnable.used {
		gp := b.seeded.runnable.at(slot)
		if gp != nil && (busiest == nil || gp.seeded.points > busiest.seeded.points) {
			busiest = gp
		}
	}
	operations := seeded.run.Points + seeded.run.Steps // seeded is the state of the simulated run.
	if busiest == nil {
		seededIdleAt = operations
	}
	if operations-seededIdleAt < seededMaxBusy || seededNode.Polling.TextLen != 0 {
		return
	}
	systemstack(func() {
		var stack unwinder
		var pcs [16]uintptr // They go into a seededTaken, the record of a scheduling point for the host.
		stack.init(busiest, unwindSilentErrors)
		(*seededTaken)(&seededNode.Polling).writeStack(pcs[:tracebackPCs(&stack, 0, pcs[:])],
			"runtime.", "sync.", "sync/", "internal/", "time.", "context.")
	})
}
