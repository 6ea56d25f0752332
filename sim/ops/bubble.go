package ops

import (
	"regexp"
	"runtime"
	"runtime/metrics"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/program"
)

// bubbleEnd says how a testing/synctest bubble ended.
type bubbleEnd int

const (
	ended    bubbleEnd = iota
	deadlock           // all goroutines wait for each other
	// undecided means that all goroutines wait, some of them for a lock, which keeps virtual time from passing. That
	// need not be a deadlock: the lock's owner may be waiting for time to pass.
	undecided
	endless // the bubble still runs after a long real time
)

const (
	firstLook  = 20 * time.Millisecond // real time until the first check of why a bubble has not ended
	nextLook   = 5 * time.Millisecond
	maxRunning = 2 * time.Second // real time, for one run
)

// inBubble runs f with virtual time, in a testing/synctest bubble. It returns how the bubble ended, and the number of
// goroutines that f has left behind.
func (c *checker) inBubble(f func()) (end bubbleEnd, left int) {
	if c.underScheduler || c.realTime {
		return c.inPlace(f)
	}
	const own = 3 // goroutines that synctest.Test needs for f
	before := runtime.NumGoroutine()
	var alive int
	done := make(chan bool, 1)
	go func() {
		clean := false
		defer func() {
			if !clean {
				// synctest.Test panics if goroutines are left in the bubble. They then stay blocked forever.
				_ = recover()
			}
			done <- clean
		}()
		synctest.Test(c.t, func(*testing.T) {
			f()
			alive = runtime.NumGoroutine()
		})
		clean = true
	}()
	clean, end := awaitBubble(done)
	c.processUnusable = c.processUnusable || end != ended
	if clean || end != ended {
		return end, 0
	}
	return ended, max(alive-before-own, 1)
}

// inPlace runs f without a new bubble: in real time, or under the seeded scheduler of windtunnel test, which runs the
// whole test in a bubble.
func (c *checker) inPlace(f func()) (end bubbleEnd, left int) {
	before := runtime.NumGoroutine()
	f()
	return ended, max(runtime.NumGoroutine()-before, 0)
}

// awaitBubble waits until a bubble has ended, two examinations in a row find it blocked, or maxRunning has passed.
// clean is true if it has ended with no goroutine left.
func awaitBubble(done <-chan bool) (clean bool, end bubbleEnd) {
	timer := time.NewTimer(firstLook)
	defer timer.Stop()
	last, next := endless, nextLook
	for started := time.Now(); time.Since(started) < maxRunning; {
		select {
		case clean := <-done:
			return clean, ended
		case <-timer.C:
		}
		now := examineNewestBubble()
		if now == last && now != endless {
			return false, now
		}
		last = now
		timer.Reset(next)
		// Back off: on a busy machine the bubble may be waiting for a CPU, which each examination also uses.
		if now == endless {
			next *= 2
		}
	}
	return false, endless
}

// examineNewestBubble returns why the newest bubble does not end.
func examineNewestBubble() bubbleEnd { return examineStacks(allStacks()) }

func allStacks() string {
	stacks := make([]byte, 64<<10)
	for {
		n := runtime.Stack(stacks, true)
		if n < len(stacks) {
			return string(stacks[:n])
		}
		stacks = make([]byte, 2*len(stacks))
	}
}

// inCollector matches a goroutine that is outside all bubbles but may belong to one. The runtime takes a goroutine out
// of its bubble while it starts or assists a garbage collection, and that goroutine may hold the lock for which the
// bubble's goroutines wait.
var inCollector = regexp.MustCompile(`^goroutine \d+ \[(runnable|semacquire|GC assist)|/sim/ops\.\(\*caller\)`)

func examineStacks(stacks string) bubbleEnd {
	newest, end := 0, endless
	for _, g := range program.Goroutines(stacks) {
		if g.Bubble == 0 && inCollector.MatchString(g.Stack) {
			return endless
		}
		if g.Bubble == 0 || g.Bubble < newest {
			continue
		}
		if g.Bubble > newest {
			newest, end = g.Bubble, deadlock
		}
		own := strings.Contains(g.Stack, "testing.tRunner(") || strings.Contains(g.Stack, "testing/synctest.")
		switch state := g.State; {
		case !hasPrefix(state, "sync.", "synctest", "chan ", "select", "sleep", "coroutine"):
			return endless // The goroutine continues without the help of another goroutine.
		case !own && hasPrefix(state, "sleep", "select", "chan receive", "sync.Cond.Wait"):
			end = undecided // the goroutine may be waiting for virtual time, or for a timer's callback
		}
	}
	return end
}

func hasPrefix(state string, prefixes ...string) bool {
	return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(state, prefix) })
}

// goroutinesStarted returns the number of goroutines that this process has ever started.
func goroutinesStarted() uint64 {
	sample := []metrics.Sample{{Name: "/sched/goroutines-created:goroutines"}}
	metrics.Read(sample)
	return sample[0].Value.Uint64()
}
