package stats

import (
	"cmp"
	"math"
	"slices"
)

// window is a window that the Collector holds.
type window struct {
	k        int64  // the number of the window
	revision uint32 // the revision when the window was last taken, which means returned by TakeClosed
	logged   uint32 // the greatest revision that is in the gate's log of pushes to clients
	dirty    bool   // changed since it was last taken
	parts    []part // indexed by group, a workflow in a datacenter; a part without entries is empty
}

// part is what a group's streams counted in a window.
type part struct {
	streams, entries, merged uint32 // numbers of streams, entries, and entries merged under backpressure
	tally                    Tally
	taken                    Counts // the tally's counts when the window was last taken
}

// heldWindow stores a window next to its number, so that a search stays in contiguous memory.
type heldWindow struct {
	k int64
	w *window
}

func (w *window) add(s *stream, e *Entry, failures Failures, groups int) {
	if s.group >= len(w.parts) {
		w.parts = append(w.parts, make([]part, groups-len(w.parts))...)
	}
	p := &w.parts[s.group]
	if s.windowCount == 0 || s.lastCounted != w.k {
		s.windowCount, s.lastCounted = s.windowCount+1, w.k
		p.streams++
	}
	p.entries++
	p.merged += e.Merged
	p.tally.Counts.plus(&e.Delta)
	p.tally.Measures.Merge(&e.Measures)
	p.tally.Failures = append(p.tally.Failures, failures...)
	if requests := requestsOf(e.Requests, e.Steps); requests != nil {
		if p.tally.Requests == nil {
			p.tally.Requests = &Requests{}
		}
		p.tally.Requests.count(requests)
	}
	for i := range e.Steps {
		p.tally.Steps.find(e.Steps[i].Name).count(&e.Steps[i])
	}
}

// window returns window k, which it opens if necessary, or the reason why no window can count the entry.
func (c *Collector) window(k int64) (*window, Unwindowed) {
	switch {
	case c.ended:
		return nil, Ended
	case k < c.oldest:
		return nil, TooOld
	case k > c.maxWindow:
		return nil, TooFarAhead
	case k <= c.droppedThrough:
		return nil, Dropped
	}
	i, found := c.search(k)
	if found {
		return c.held[i].w, 0
	}
	if len(c.held) >= int(c.config.Held) {
		c.evicted++
		if i == 0 {
			c.droppedThrough = k // k itself would be the oldest
			return nil, Overflow
		}
		c.evict()
		i--
	}
	w := &window{k: k}
	c.held = slices.Insert(c.held, i, heldWindow{k, w})
	if k <= c.closedThrough {
		c.firstOpen++ // c.held[c.firstOpen:] are the open windows
	}
	return w, 0
}

// search finds window k, which is usually the newest or close to it.
func (c *Collector) search(k int64) (i int, found bool) {
	n := len(c.held)
	if n == 0 || c.held[n-1].k < k {
		return n, false
	}
	for i := n - 1; i >= max(0, n-4); i-- {
		if c.held[i].k == k {
			return i, true
		}
	}
	return slices.BinarySearchFunc(c.held, k, func(h heldWindow, k int64) int { return cmp.Compare(h.k, k) })
}

func byWindow(a, b heldWindow) int { return cmp.Compare(a.k, b.k) }

// touch records a change of w.
func (c *Collector) touch(w *window) {
	if !w.dirty {
		w.dirty = true
		if w.k <= c.closedThrough {
			c.pending = append(c.pending, w) // closed windows that must be taken again
		}
	}
}

// closeThrough closes all windows up to k. Every open window has changes that have not been taken.
func (c *Collector) closeThrough(k int64) {
	if k <= c.closedThrough {
		return
	}
	c.closedThrough = k
	for c.firstOpen < len(c.held) && c.held[c.firstOpen].k <= k {
		c.pending = append(c.pending, c.held[c.firstOpen].w)
		c.firstOpen++
	}
}

// closeHeld closes all windows that are held.
func (c *Collector) closeHeld() {
	if n := len(c.held); n > 0 {
		c.closeThrough(c.held[n-1].k)
	}
}

// evict drops the oldest held window even if it has changes, which then count as unwindowed.
func (c *Collector) evict() {
	w := c.held[0].w
	for i := range w.parts {
		p := &w.parts[i]
		// Clients keep the revision that was already pushed, so only the counts added since then become unwindowed. The
		// fields named outside hold the unwindowed counts.
		rest, _ := p.tally.Counts.Sub(p.taken)
		c.outside[Overflow].plus(&rest)
		c.groups[i].outside.plus(&rest)
	}
	if w.dirty && w.k <= c.closedThrough {
		c.pending = slices.DeleteFunc(c.pending, func(p *window) bool { return p == w })
	}
	c.dropFirst()
}

// dropFirst permanently forgets the oldest held window.
func (c *Collector) dropFirst() {
	w := c.held[0].w
	for i := range w.parts {
		c.groups[i].measures.Merge(&w.parts[i].tally.Measures)
	}
	c.droppedThrough = max(c.droppedThrough, w.k)
	c.held[0] = heldWindow{k: math.MinInt64}
	c.held = c.held[1:]
	c.firstOpen = max(0, c.firstOpen-1)
}
