package sim

import (
	"runtime"
	"slices"

	"github.com/windtunnel/windtunnel/sim/trace"
)

// Sites returns where tasks have waited and acted, in order. Only a run that keeps all events records them.
func (w *World) Sites() []trace.Site {
	if w.sites == nil {
		return nil
	}
	return slices.Clone(w.sites.all)
}

// recordsSites reports whether a task is running whose actions are recorded.
func (w *World) recordsSites() bool { return w.sites != nil && w.current != nil }

// siteFrames bounds the stack of a site. Up to half of the frames are those of the World and of package rpc.
const siteFrames = 20

// sites records the lines of code for the report of a failure.
type sites struct {
	all     []trace.Site
	waiting map[*task]int // the index in all of each task's wait
	stacks  map[[siteFrames]uintptr][]uintptr
	// nextStack replaces the stack of the next wait: a task that is delayed at its start has no line of its own.
	nextStack []uintptr
}

func newSites() *sites {
	return &sites{waiting: map[*task]int{}, stacks: map[[siteFrames]uintptr][]uintptr{}}
}

// add records the caller's place. Equal stacks share their memory.
func (s *sites) add(t *task, fact string) {
	var pcs [siteFrames]uintptr
	n := runtime.Callers(3, pcs[:])
	if s.stacks[pcs] == nil {
		s.stacks[pcs] = slices.Clone(pcs[:n])
	}
	w := t.env.world
	s.all = append(s.all, trace.Site{Lane: t.lane.Name(), Step: w.step, At: w.now, Stack: s.stacks[pcs], Fact: fact})
}

// park records that the running task begins to wait.
func (s *sites) park(t *task) {
	s.waiting[t] = len(s.all)
	s.add(t, "")
	if s.nextStack != nil {
		s.all[len(s.all)-1].Stack, s.nextStack = s.nextStack, nil
	}
}

// start records that a new task waits for its first step, at the line of the task that has started it, if any.
func (s *sites) start(t *task) {
	s.park(t)
	if starter := t.env.world.current; starter != nil {
		s.add(starter, "starts "+t.lane.Name())
	} else {
		s.all[len(s.all)-1].Stack = nil
	}
}

// resume records the end of a task's wait.
func (s *sites) resume(t *task) {
	site := &s.all[s.waiting[t]]
	site.Resumed, site.ResumedAt = t.env.world.step, t.env.world.now
	delete(s.waiting, t)
}

// end describes the waits that last at the end of a run.
func (s *sites) end(nodes []*Node) {
	for _, n := range nodes {
		if n.env == nil {
			continue
		}
		for _, t := range n.env.tasks {
			if i, waits := s.waiting[t]; waits {
				s.all[i].Pending = t.waitsFor()
			}
		}
	}
}
