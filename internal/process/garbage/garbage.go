// Package garbage tunes the garbage collector for a search, whose runs need little memory but leave much garbage. With
// Go's defaults, collecting it takes up to a third of the time.
//
// The setting affects the whole process, so only commands and TestMain call [CollectLessOften]. It does not limit
// memory.
//
//simvet:outside it reads the environment, and changes the runtime
package garbage

import (
	"os"
	"runtime"
	"runtime/debug"
)

// minHeap is how far the heap grows between two collections, at least, in bytes.
const minHeap = 40 << 20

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
