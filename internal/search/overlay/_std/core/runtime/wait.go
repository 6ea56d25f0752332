// Added to package runtime by windtunnel: goroutines that wait for file descriptors, and for other processes.
//
// Pipes, inotify and processes are real. What this process does to a descriptor is noticed in the next step, so that a
// run with a pipe of its own repeats. Other processes act at any moment. While there is one that the program has
// started or is connected to, time passes no faster than it really does, and its events are noticed when all goroutines
// wait.

package runtime

const (
	seededQuietTime  = 16e6  // ns after an event, in which more events may follow; see seededWaits.vain
	seededLookTime   = 1e9   // ns until the list of other processes is checked again
	seededOrphanTime = 3e9   // ns to wait for descriptors that only a grandchild process may still use
	seededLateTime   = 100e6 // ns that other processes have when the test has ended
	seededPaceTime   = 100e6 // ns; see seededWaits.waited
	seededLateEvents = 1000  // steps after which events of other processes are noticed although goroutines run
)

// seededWaits is what the program waits for. All times are real.
var seededWaits struct {
	poller  int64  // the number of the thread that looks for events, from 1; 0: none
	calls   uint32 // the value of syscalltick when seededNotice last polled
	started bool   // the program has started a process
	reached bool   // the program has tried to reach another process
	ended   int64  // when the test ended; 0: it runs
	// vain counts the times that seededPoll has waited for a further event and got none. Each halves the next wait. The
	// wait lets goroutines see a child's last output and its exit at once, but slows a dialogue with a child.
	vain int
	// waited is how long the program has waited for other processes without virtual time passing. Virtual time catches
	// up in multiples of seededPaceTime, so the program cannot see how long a short command took.
	waited int64
}

// seededOthers reports whether other processes may do something that the program waits for.
func seededOthers() bool {
	return seededWaits.reached && netpollAnyWaiters() || seededWaits.started && seededHasChildren()
}

// seededPoll lets goroutines continue whose descriptors are ready, and reports whether there are any. It waits up to
// delay ns for the first, and then for any that follow closely. It runs on a system stack.
func seededPoll(delay int64) bool {
	if delay == 0 && !netpollAnyWaiters() {
		return false
	}
	var ready gList // sorted: the order in which other processes have done something depends on timing
	seededWaits.poller = getg().m.id + 1
	for end := int64(0); ; {
		events, waiters := netpoll(delay)
		netpollAdjustWaiters(waiters)
		if !events.empty() {
			end = nanotime() + seededQuietTime>>seededWaits.vain
		}
		for !events.empty() {
			seededInsert(&ready, events.pop())
		}
		if delay == 0 || ready.empty() || !netpollAnyWaiters() {
			break
		}
		delay = end - nanotime()
		if delay <= 0 {
			seededWaits.vain = min(seededWaits.vain+1, 4)
			break
		}
	}
	seededWaits.poller = 0
	found := !ready.empty()
	for !ready.empty() {
		goready(ready.pop(), 0)
	}
	return found
}

// seededInsert adds a goroutine to a list that is sorted by their numbers.
func seededInsert(list *gList, gp *g) {
	var before *g
	for at := list.head.ptr(); at != nil && at.seeded.id < gp.seeded.id; at = at.schedlink.ptr() {
		before = at
	}
	if before == nil {
		list.push(gp)
		return
	}
	gp.schedlink = before.schedlink
	before.schedlink.set(gp)
	list.size++
}

// seededMayPoll reports whether netpoll may take events: at moments that follow from the seed, and always in a run that
// does not repeat anyway. The monitor thread looks for events, too, also while another thread waits for them.
func seededMayPoll(delay int64) bool {
	return !seeded.on || delay != 0 || seededWaits.poller == getg().m.id+1 || seeded.run.Blocked > 0 ||
		seeded.bubble == nil
}

// seededNotice lets goroutines continue whose descriptors have become ready by system calls of this process.
func seededNotice() {
	calls := getg().m.p.ptr().syscalltick
	if !netpollAnyWaiters() || calls == seededWaits.calls {
		return
	}
	if seeded.run.Steps%seededLateEvents != 0 && seededOthers() {
		return
	}
	seededWaits.calls = calls
	seededPoll(0)
}

// seededWait is called when all goroutines wait, before time passes until next; 0 stands for never. It reports whether
// some can continue instead. b.mu is locked.
func seededWait(b *synctestBubble, next int64) (found bool) {
	if b != seeded.bubble || b.done || b.seeded.exhausted {
		return false
	}
	if b.running > 1 { // the bubble's root counts as running
		return true // descriptors have become ready meanwhile
	}
	unlock(&b.mu)
	systemstack(func() { found = seededWaitForOthers(b, next) })
	lock(&b.mu)
	return found
}

// seededWaitForOthers is the part of seededWait that waits for other processes, if there are any. It waits in real time
// for as long as the virtual time until next.
func seededWaitForOthers(b *synctestBubble, next int64) bool {
	for w := &seededWaits; ; {
		others := seededOthers()
		if seededPoll(0) { // also gets the events of a process that has just ended
			return true
		}
		now := nanotime()
		orphans := !others && next == 0 && w.started && netpollAnyWaiters()
		if !others && !orphans || next == 0 && !netpollAnyWaiters() || w.ended != 0 && now-w.ended > seededLateTime {
			return false
		}
		left := int64(seededLookTime)
		if next != 0 {
			left = min(left, next-b.now-w.waited)
		}
		if left <= 0 {
			w.waited -= next - b.now
			return false
		}
		if orphans && w.waited > seededOrphanTime {
			return false
		}
		if w.ended != 0 {
			left = min(left, seededLateTime)
		}
		found := seededPoll(left)
		w.waited += nanotime() - now
		if !found {
			continue
		}
		passed := w.waited / seededPaceTime * seededPaceTime
		if next != 0 {
			passed = min(passed, next-b.now)
		}
		lock(&b.mu)
		b.now += passed
		unlock(&b.mu)
		w.waited -= passed
		return true
	}
}
