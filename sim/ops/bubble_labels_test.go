package ops

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestGoroutinesWithProfilerLabelsBelongToTheirBubble(t *testing.T) {
	for release, header := range map[string]string{
		"1.26": `goroutine 7 [sync.Mutex.Lock, synctest bubble 12 labels:{"job": "a"}]:`,
		"1.27": `goroutine 7 [sync.Mutex.Lock, synctest bubble 12] {job: a}:`,
	} {
		require.Equal(t, deadlock, examineStacks(header), release)
	}
}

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
