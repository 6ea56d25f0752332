package sim

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"
)

// SiteFaults configures faults at single call sites of the program. They reach cases that other faults seldom do. For
// example, a random stall is too short to delay an operation until its leader has been replaced, and even a small queue
// is seldom full at the one call that mishandles a full queue.
//
// A task may be delayed wherever it starts, sends, takes a lock, yields, or continues after a signal, a timer or its
// disk. It stays there until one of the Changes has happened. Mailbox.Put may find its mailbox full. Send on "tcp" may
// find its queue full, break its connection before or after the message arrives, or have the message arrive late.
//
// A site is a line together with its two callers. Its first visits are the likeliest to get a fault, so that a rare
// site gets about as many faults as a frequent site. Sites that are first reached after a change get more faults, and
// so do the first steps of a task.
type SiteFaults struct {
	// Changes are the events that may happen while a task is delayed. Some delays wait for no change, and last
	// MaxDelay.
	Changes []Change
	// Except leaves out the calls of functions whose full names contain one of these texts, such as a test's helpers.
	Except []string
	// Only, if set, limits faults to the calls in or below functions whose full names contain one of these texts. The
	// calls within package rpc then have sites of their own. Otherwise they count as one call, at the line that has
	// called package rpc.
	Only []string
	// NeverFull lists functions, by the ends of their names, whose Mailbox.Put never finds a full mailbox in
	// production: "(*Server).start". No refusal is injected into a Put that they call, directly or through up to two
	// other functions.
	NeverFull []string
	// StartAfter and Until bound the period in which faults begin. Both are counted from the call of InjectAtSites. If
	// Until is 0, the period ends 60 s after StartAfter.
	StartAfter, Until time.Duration
	// MaxDelay bounds the delay of a task or a message; 0 means 1 s. Node.Delayed includes the delays of tasks.
	MaxDelay time.Duration
	// OneIn is the inverse probability of a fault at the first visit of a site, from 4 to 1,000; 0 means 24.
	OneIn int
	// Injected, if set, is called at each fault, in the step that meets it. It must not block.
	Injected func(node string)
}

// Change is something that makes pending work stale: another leader, a new connection, a cancellation.
type Change struct {
	Name string // as in "delayed until the leader is replaced"
	// Begin is called between two steps, when a task of node has been delayed. It causes the change, or waits for the
	// change to occur. Call happened once the program has processed the change. Begin must not block.
	Begin func(node string, happened func())
}

// InjectAtSites starts faults at call sites. Call it at most once.
func (w *World) InjectAtSites(f SiteFaults) error {
	f.Until, f.MaxDelay = cmp.Or(f.Until, f.StartAfter+defaultFaultsLast), cmp.Or(f.MaxDelay, time.Second)
	f.OneIn = cmp.Or(f.OneIn, 24)
	switch {
	case w.injector != nil:
		return errors.New("sim: site faults: InjectAtSites was called before")
	case f.StartAfter < 0 || f.Until <= f.StartAfter || f.Until > maxFaultTime:
		return fmt.Errorf("sim: site faults: StartAfter is %v and Until %v: want them in this order, from 0 to %v",
			f.StartAfter, f.Until, maxFaultTime)
	case f.MaxDelay < 0 || f.MaxDelay > maxLatency:
		return fmt.Errorf("sim: site faults: MaxDelay is %v: want 0 (1 s) to %v", f.MaxDelay, maxLatency)
	case f.OneIn < 4 || f.OneIn > 1000:
		return fmt.Errorf("sim: site faults: OneIn is %d: want 0 (24), or 4 to 1000", f.OneIn)
	case slices.ContainsFunc(f.Changes, func(c Change) bool { return c.Name == "" || c.Begin == nil }):
		return errors.New("sim: site faults: each of Changes needs a Name and a Begin")
	}
	w.injector = newInjector(w, f)
	return nil
}

// SiteFault is a fault that was possible at a call site, and whether a run has had it.
type SiteFault struct {
	Name     string // "refused at relay.go:172"
	Injected bool
}

// SiteFaults returns the faults that were possible at the sites that the run has visited. It also returns an entry for
// each change that has happened while a task was delayed at a site.
func (w *World) SiteFaults() (all []SiteFault) {
	if w.injector == nil {
		return nil
	}
	for _, s := range w.injector.inOrder {
		if s.operation != continues {
			all = append(all, SiteFault{"refused at " + s.Place, s.injected})
			continue
		}
		all = append(all, SiteFault{"delayed at " + s.Place, s.injected})
		if s.injected && len(w.injector.Changes) > 0 {
			all = append(all, SiteFault{"overtaken at " + s.Place, len(s.overtakers) > 0})
		}
		for _, change := range s.overtakers {
			all = append(all, SiteFault{"delayed at " + s.Place + " until " + change, true})
		}
	}
	return all
}
