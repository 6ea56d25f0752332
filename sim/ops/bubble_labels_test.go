package ops

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// The header of a goroutine in a stack dump names its testing/synctest bubble. Go 1.26 and 1.27 print profiler labels
// in that header in different ways.
func TestGoroutinesWithProfilerLabelsBelongToTheirBubble(t *testing.T) {
	for release, header := range map[string]string{
		"1.26": `goroutine 7 [sync.Mutex.Lock, synctest bubble 12 labels:{"job": "a"}]:`,
		"1.27": `goroutine 7 [sync.Mutex.Lock, synctest bubble 12] {job: a}:`,
	} {
		require.Equal(t, deadlock, examineStacks(header), release)
	}
}

// A goroutine waits for a lock, and the table has the stack of the lock's owner. An owner that waits for the garbage
// collector or is still making a call may continue, so the verdict is endless (still running) and not deadlock.
func TestALockWhoseOwnerCollectsGarbageIsNoDeadlock(t *testing.T) {
	const waiter = "goroutine 1 [running]:\n\ngoroutine 7 [sync.Mutex.Lock, synctest bubble 3]:\nf()\n\n"
	for owner, want := range map[string]bubbleEnd{
		"goroutine 8 [sync.Mutex.Lock, synctest bubble 3]:\nf()":  deadlock,
		"goroutine 8 [chan receive]:\nf()":                        deadlock,
		"goroutine 8 [semacquire, synctest bubble 3]:\nf()":       endless,
		"goroutine 8 [semacquire]:\nf()":                          endless,
		"goroutine 8 [GC assist wait]:\nf()":                      endless,
		"goroutine 8 [chan receive]:\nx/sim/ops.(*caller).call()": endless,
	} {
		require.Equal(t, want, examineStacks(waiter+owner), owner)
	}
}
