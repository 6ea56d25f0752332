// Added to package testing by windtunnel: hooks for the seeded scheduler. Package runtime has the linked functions.

package testing

import (
	"fmt"
	shm "internal/goos"
	"os"
	"runtime"
	"strconv"
	"strings"
	_ "unsafe"
)

//go:linkname seededOn runtime.seededOn
func seededOn() bool

//go:linkname seededBegin runtime.seededBegin
func seededBegin() uint64 // returns a goroutine ID that is below all later IDs

//go:linkname seededSelection runtime.seededSelection
func seededSelection() string // the name and the pattern of the test that the host selects

//go:linkname seededNamesNext runtime.seededNamesNext
func seededNamesNext(test string) // derives the ID of the next goroutine from a test's name

//go:linkname seededMatches runtime.seededMatches
func seededMatches(begins bool) // called before and after a subtest's name is matched with the pattern

//go:linkname seededEnd runtime.seededEnd
func seededEnd() // gives the goroutines that a test has left behind time to end

//go:linkname seededFirstModel runtime.seededFirstModel
func seededFirstModel() bool // the run replays a failure of the first version of the simulation

//go:linkname seededPid runtime.seededPid
func seededPid() int // the simulated process ID of a cluster's node; otherwise 0

//go:linkname seededLocal runtime.seededLocal
func seededLocal() *shm.Local // the simulated servers on localhost, or nil

//go:linkname seededLocalMark runtime.seededLocalMark
func seededLocalMark(moment *uint64) // sets a timestamp of shm.Local to the virtual time, once

// seededMaxParallel is how many subtests run at a time, as with go test on a machine with as many cores.
const seededMaxParallel = 16

// seededParallel reports whether t.Parallel has an effect. The subtests of a test with a cluster take turns, because a
// test can have only one cluster at a time.
func seededParallel(t *T) bool {
	if t.level == 1 {
		seededUses(shm.UsesParallelTest)
	}
	if t.level == 1 && !seededNeighbors.selected || seededPid() != 0 && seededLocal() == nil || seededFirstModel() {
		return false
	}
	seededCountParallel()
	t.tstate.mu.Lock()
	t.tstate.maxParallel = max(t.tstate.maxParallel, seededMaxParallel)
	t.tstate.mu.Unlock()
	return true
}

// seededSelect keeps only the test that the host selects after package initialization. From then on, the flag -test.run
// and the arguments have its pattern.
func seededSelect(m *M) {
	name, pattern, ok := strings.Cut(seededSelection(), " ")
	if !ok {
		return
	}
	*match = pattern
	if len(os.Args) > 1 && os.Args[1] == "-test.run="+shm.AllTests {
		os.Args[1] = "-test.run=" + pattern
	}
	if strings.Contains(name, shm.NeighborSeparator) { // Several tests share the run.
		seededNeighbors.selected, m.examples, m.fuzzTargets = true, nil, nil
		return
	}
	var selected []InternalTest
	for _, test := range m.tests {
		if test.Name == name {
			selected = append(selected, test)
		}
	}
	m.tests, m.examples, m.fuzzTargets, m.deps = selected, nil, nil, seededDeps{m.deps, name, "^" + name + "$"}
}

// seededDeps matches the selected test without compiling its pattern, which takes a tenth of a short run.
type seededDeps struct {
	testDeps
	name, pattern string
}

func (d seededDeps) MatchString(pattern, name string) (bool, error) {
	if pattern == d.pattern {
		return name == d.name, nil
	}
	return d.testDeps.MatchString(pattern, name)
}

// seededLast is the largest goroutine ID at the beginning of the latest top-level test.
var seededLast uint64

// seededNeighbors is the state of several tests that share one schedule. As under go test, each begins at once when the
// one before it has returned, and the parallel ones run side by side.
var seededNeighbors struct {
	selected, begun bool
	others          int // the number of goroutines before the first test
}

// seededBefore is called before each top-level test. It returns how many goroutines there are.
func seededBefore(t *T) (others int) {
	if !seededOn() {
		return 0
	}
	n := &seededNeighbors
	if !n.begun {
		seededLast = seededBegin()
		if local := seededLocal(); local != nil {
			seededLocalMark(&local.Began)
		}
		n.begun, n.others = n.selected, runtime.NumGoroutine()
	}
	if n.selected {
		seededNamesNext(t.name)
	}
	return n.others
}

// seededAfter is called after each top-level test.
func seededAfter(t *T, others int) {
	if seededOn() && !seededNeighbors.selected {
		seededFinish(t, others)
	}
}

// seededAfterNeighbors is called with the parent of all top-level tests, when these have ended.
func seededAfterNeighbors(root *T) {
	if seededNeighbors.begun {
		seededNeighbors.begun = false
		seededFinish(root, seededNeighbors.others)
	}
}

// seededFinish reports the end of a test, and the goroutines that it has left behind.
func seededFinish(t *T, others int) {
	if local := seededLocal(); local != nil {
		seededLocalMark(&local.Ended)
	}
	seededEnds(t) // records whether the test has failed
	seededEnd()
	if runtime.NumGoroutine() <= others {
		return
	}
	left := seededStarted()
	seededRecord(shm.EntryLeft, "", strings.Join(left, ""))
	fmt.Fprint(os.Stderr, "windtunnel: goroutines that the test has left behind:\n")
	for _, stack := range left {
		fmt.Fprint(os.Stderr, stack) // each write is a point, so the trace hash in failure files includes it
	}
}

// seededStarted returns the stacks of the other goroutines that were started since the latest top-level test began.
func seededStarted() (stacks []string) {
	text := make([]byte, 1<<20)
	for _, stack := range strings.Split(string(text[:runtime.Stack(text, true)]), "\n\n")[1:] {
		if seededNumber(stack) > seededLast {
			stacks = append(stacks, "\n"+strings.TrimSpace(stack)+"\n")
		}
	}
	return stacks
}

// seededNumber returns the number of the goroutine whose stack begins with "goroutine 17 [running]:".
func seededNumber(stack string) uint64 {
	number, _, _ := strings.Cut(strings.TrimPrefix(stack, "goroutine "), " ")
	n, _ := strconv.ParseUint(number, 10, 64)
	return n
}
