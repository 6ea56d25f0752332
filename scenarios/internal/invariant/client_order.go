package invariant

import (
	"fmt"

	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/sim/check"
)

// clientOrder checks that clients see what the gate pushed, in the same order.
//
// At the gate, push numbers increase by one and each keeps its content, totals never decrease, and a window's revisions
// increase by one. At a session, every number arrives with that content, once and in order; omitted pushes are
// announced as a gap; and result revisions increase. A client that never had another session of the job is never sent a
// push beyond an unexplained hole. A session that resumes after a given push continues right after it, and receives no
// earlier push. The same holds at a subscription, where only window pushes are ever dropped.
type clientOrder struct {
	audit         *Audit
	jobs          orderedMap[string, pushHistory]
	windows       map[windowKey]uint64           // the last revision of each window
	sessions      orderedMap[sessionKey, uint64] // the number of the last push that each session has accepted
	results       orderedMap[sessionKey, uint64] // the last revision of the job's result
	subscriptions orderedMap[subscriptionKey, received]
	fresh         map[sessionKey]bool // sessions that must resume after a given push, and have received nothing yet
	followed      map[sessionKey]int  // number of times a session was opened
}

type windowKey struct {
	job string
	k   int64 // the number of the window
}

// pushHistory is what the gate has pushed about a job.
type pushHistory struct {
	pushes []fact.Pushed // by number, from 1
	totals stats.Counts
	gaps   map[uint64]bool // numbers in gaps that the gate announced to any client
}

// sessionKey identifies the session in which one incarnation of a client follows a job.
type sessionKey struct {
	life // the client's node and its incarnation
	job  string
}

type subscriptionKey struct {
	sessionKey
	name string
}

// received has the last push that a subscription received, and the pushes that its queue has dropped since.
type received struct {
	last    uint64
	dropped map[uint64]bool
}

func newClientOrder(a *Audit) check.Invariant {
	return &clientOrder{
		audit: a, windows: map[windowKey]uint64{}, fresh: map[sessionKey]bool{}, followed: map[sessionKey]int{},
	}
}

// Name implements check.Invariant.
func (c *clientOrder) Name() string { return "client order" }

// Observe implements check.Invariant.
func (c *clientOrder) Observe(o check.Observation) error {
	session := func(job string) sessionKey { return sessionKey{life{o.Node, o.Incarnation}, job} }
	switch f := o.Event.(type) {
	case fact.Pushed:
		return c.pushed(f)
	case fact.WindowTaken: // The gate has read a revision of a window, to push it.
		key := windowKey{f.Job, f.Window}
		if f.Revision != c.windows[key]+1 {
			return fmt.Errorf("window %d of %s was taken at revision %d after %d",
				f.Window, f.Job, f.Revision, c.windows[key])
		}
		c.windows[key] = f.Revision
	case fact.Followed: // A client has opened a session.
		*c.sessions.get(session(f.Job)), *c.results.get(session(f.Job)) = f.After, 0
		c.followed[session(f.Job)]++
		if after, resumes := c.audit.takeResume(clientJob{o.Node, f.Job}); resumes {
			c.fresh[session(f.Job)] = true
			if f.After != after {
				return fmt.Errorf("%s: follows job %s after push %d, must follow it after push %d",
					o.Node, f.Job, f.After, after)
			}
		}
	case fact.Learned: // A session has received a revision of the job's result.
		last := c.results.get(session(f.Job))
		if f.Revision <= *last {
			return fmt.Errorf("%s: result of job %s has revision %d after %d",
				o.Node, f.Job, f.Revision, *last)
		}
		*last = f.Revision
	case fact.PushIn: // A push has reached a session.
		return c.arrive(session(f.Job), f)
	case fact.Subscribed:
		key := session(f.Job)
		*c.subscriptions.get(subscriptionKey{key, f.Subscription}) = received{last: *c.sessions.get(key)}
	case fact.PushesDropped:
		return c.drop(subscriptionKey{session(f.Job), f.Subscription}, f)
	case fact.HandedOver: // A subscription's callback is about to get a push.
		return c.deliver(subscriptionKey{session(f.Job), f.Subscription}, f)
	default:
		return errIgnored
	}
	return nil
}

// pushed records the content that the gate gave to a push number.
func (c *clientOrder) pushed(f fact.Pushed) error {
	j := c.jobs.get(f.Job)
	if last := uint64(len(j.pushes)); f.Number != last+1 {
		return fmt.Errorf("push %d of job %s was given a content after push %d", f.Number, f.Job, last)
	}
	j.pushes = append(j.pushes, f)
	if !f.Status {
		return nil
	}
	if _, ok := f.Totals.Sub(j.totals); !ok {
		return fmt.Errorf("push %d of job %s says totals of %v, an earlier one said %v",
			f.Number, f.Job, f.Totals, j.totals)
	}
	j.totals = f.Totals
	return nil
}

// arrive checks a push that arrives at a session.
func (c *clientOrder) arrive(key sessionKey, f fact.PushIn) error {
	last := c.sessions.get(key)
	j := c.jobs.get(f.Job)
	if f.Number == 0 || f.Number > uint64(len(j.pushes)) {
		return fmt.Errorf("%s: push %d of job %s, the gate has made %d",
			key.node, f.Number, f.Job, len(j.pushes))
	}
	if made := j.pushes[f.Number-1]; !f.Gap && made.Digest != f.Digest {
		return fmt.Errorf("%s: push %d of job %s has digest %x, the gate gave the number to %x",
			key.node, f.Number, f.Job, f.Digest, made.Digest)
	}
	known, ahead := f.Number <= *last, f.From > *last+1
	onlySession := key.incarnation == 0 && c.followed[key] == 1
	fresh := c.fresh[key]
	delete(c.fresh, key)
	switch {
	case fresh && known:
		return fmt.Errorf("%s: push %d of job %s arrived first, but the session resumes after push %d",
			key.node, f.Number, f.Job, *last)
	case onlySession && ahead && !known:
		return fmt.Errorf("%s: push %d of job %s, from %d, came after %d, and nothing explains the hole",
			key.node, f.Number, f.Job, f.From, *last)
	// Known says that the session takes the push for a duplicate, and Skipped that it ignores the push because earlier
	// pushes are missing.
	case known != f.Known, !known && ahead != f.Skipped:
		return fmt.Errorf("%s: push %d of job %s, from %d, came after %d: known %v, left to come again %v",
			key.node, f.Number, f.Job, f.From, *last, f.Known, f.Skipped)
	case known || ahead:
		return nil
	}
	if f.Gap {
		j.announceGap(f.From, f.Number)
	}
	*last = f.Number
	return nil
}

func (j *pushHistory) announceGap(from, to uint64) {
	if j.gaps == nil {
		j.gaps = map[uint64]bool{}
	}
	for n := from; n <= to; n++ {
		j.gaps[n] = true
	}
}

// drop checks the pushes that a subscription's queue drops.
func (c *clientOrder) drop(key subscriptionKey, f fact.PushesDropped) error {
	s, j := c.subscriptions.get(key), c.jobs.get(f.Job)
	if s.dropped == nil {
		s.dropped = map[uint64]bool{}
	}
	for n := f.From; n <= f.To; n++ {
		if n <= s.last || n > uint64(len(j.pushes)) {
			return fmt.Errorf("%s: push %d of job %s was dropped for %s, which had received push %d",
				key.node, n, f.Job, key.name, s.last)
		}
		if j.pushes[n-1].Windows == 0 {
			return fmt.Errorf("%s: push %d of job %s was dropped for %s, it has no windows",
				key.node, n, f.Job, key.name)
		}
		s.dropped[n] = true
	}
	return nil
}

// deliver checks what a subscription receives: the next push, or a gap of pushes that were dropped before.
func (c *clientOrder) deliver(key subscriptionKey, f fact.HandedOver) error {
	s, j := c.subscriptions.get(key), c.jobs.get(f.Job)
	if f.From > s.last+1 || f.Number <= s.last {
		return fmt.Errorf("%s: subscription %s is handed pushes %d-%d of job %s, it had %d",
			key.node, key.name, f.From, f.Number, f.Job, s.last)
	}
	for n := s.last + 1; f.From < f.Number && n <= f.Number; n++ {
		if !s.dropped[n] && !j.gaps[n] {
			return fmt.Errorf("%s: subscription %s is told that push %d of job %s was dropped, it was not",
				key.node, key.name, n, f.Job)
		}
	}
	for n := s.last + 1; n <= f.Number; n++ {
		delete(s.dropped, n)
	}
	s.last = f.Number
	return nil
}

// End implements check.Invariant.
func (c *clientOrder) End() error { return nil }
