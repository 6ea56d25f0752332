// Added to package testing by windtunnel: what it needs of the seeded scheduler in package runtime.

package testing

import (
	"fmt"
	"os"
	"runtime"
	"strconv"
	"strings"
	_ "unsafe"
)

//go:linkname seededOn runtime.seededOn
func seededOn() bool

//go:linkname seededBegin runtime.seededBegin
func seededBegin() uint64

//go:linkname seededEnd runtime.seededEnd
func seededEnd()

//go:linkname seededFirstModel runtime.seededFirstModel
func seededFirstModel() bool

//go:linkname seededPid runtime.seededPid
func seededPid() int

// seededMaxParallel is how many subtests run at a time, as with go test on a machine with as many cores.
const seededMaxParallel = 16

// seededParallel reports whether t.Parallel has an effect. The subtests of a test with a cluster take turns: it has
// one cluster at a time.
func seededParallel(t *T) bool {
	if t.level == 1 || seededPid() != 0 && seededLocal() == nil || seededFirstModel() {
		return false
	}
	t.tstate.mu.Lock()
	t.tstate.maxParallel = max(t.tstate.maxParallel, seededMaxParallel)
	t.tstate.mu.Unlock()
	return true
}

// seededBefore is called before each top-level test. It returns how many goroutines there are, and the largest of their
// numbers.
func seededBefore() (others int, last uint64) {
	if !seededOn() {
		return 0, 0
	}
	last = seededBegin()
	localBegins()
	return runtime.NumGoroutine(), last
}

// seededAfter is called after each top-level test. It prints the goroutines that the test has left behind.
func seededAfter(others int, last uint64) {
	if !seededOn() {
		return
	}
	localEnds()
	seededEnd()
	if runtime.NumGoroutine() <= others {
		return
	}
	text := make([]byte, 1<<20)
	fmt.Fprint(os.Stderr, "windtunnel: goroutines that the test has left behind:\n")
	for _, stack := range strings.Split(string(text[:runtime.Stack(text, true)]), "\n\n") {
		if seededNumber(stack) > last {
			fmt.Fprintf(os.Stderr, "\n%s\n", strings.TrimSpace(stack))
		}
	}
}

// seededNumber returns the number of the goroutine whose stack begins with "goroutine 17 [running]:".
func seededNumber(stack string) uint64 {
	number, _, _ := strings.Cut(strings.TrimPrefix(stack, "goroutine "), " ")
	n, _ := strconv.ParseUint(number, 10, 64)
	return n
}
