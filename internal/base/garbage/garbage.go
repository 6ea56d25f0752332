// Package garbage tunes the garbage collector for a search, whose runs need little memory but leave much garbage. With
// Go's defaults, collecting it takes up to a third of the time.
//
// Its setting affects the whole process, so only commands and TestMain call [CollectLessOften]. A library calls
// [Ballast]. Neither limits memory.
//
//simvet:outside it reads the environment, and changes the runtime
package garbage

import (
	"math"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync"
	"weak"
)

// minHeap is how far the heap grows between two collections, at least, in bytes.
const minHeap = 40 << 20

// Ballast returns memory that counts as live heap while the caller holds it, so that the heap grows by 40 MB more
// between collections. It changes no setting, and concurrent callers share it. It returns nil if the program or its
// user has tuned the collector, or has limited the memory.
func Ballast() []byte {
	settings := []metrics.Sample{{Name: "/gc/gogc:percent"}, {Name: "/gc/gomemlimit:bytes"}}
	metrics.Read(settings)
	if os.Getenv("GOGC") != "" || settings[0].Value.Uint64() != 100 || settings[1].Value.Uint64() != math.MaxInt64 {
		return nil
	}
	shared.Lock()
	defer shared.Unlock()
	held := shared.ballast.Value()
	if held == nil {
		held = new([minHeap]byte)
		shared.ballast = weak.Make(held)
	}
	return held[:]
}

var shared struct {
	sync.Mutex
	ballast weak.Pointer[[minHeap]byte]
}

// CollectLessOften lets the heap grow by a percentage of the live memory and 40 MB more before it is collected, unless
// the user has set GOGC. The returned function restores the previous behaviour.
func CollectLessOften(percent int) (restore func()) {
	if os.Getenv("GOGC") != "" {
		return func() {}
	}
	ballast := make([]byte, minHeap/percent*100) // The ballast counts as live heap, but its pages are never touched.
	previous := debug.SetGCPercent(percent)
	return func() {
		debug.SetGCPercent(previous)
		runtime.KeepAlive(ballast)
	}
}
