package sim

import "github.com/windtunnel/windtunnel/sim/choice"

// Spare holds what consecutive Worlds can reuse: coroutines whose stacks have grown, and memory. It holds no
// state of a run. In runs of a few microseconds, creating these costs more than the run itself. A Spare
// serves one World at a time; Close it after the last.
type Spare struct {
	idle    []*coroutine
	items   []item         // the buffer of the World's queue of scheduled events
	ready   []choice.Ready // the buffer of the World's queue of ready tasks
	tickets []*ticket      // that queue's second buffer; a ticket is the handle by which a task is scheduled
}

// lendTo passes the spare memory to a new World. Coroutines are taken as they are needed.
func (s *Spare) lendTo(w *World) {
	w.schedule.items, w.readyQueue.ready, w.readyQueue.tickets = s.items, s.ready, s.tickets
	s.items, s.ready, s.tickets = nil, nil, nil
}

// takeBack takes back the memory of a World that has ended.
func (s *Spare) takeBack(w *World) {
	clear(w.schedule.items)
	clear(w.readyQueue.tickets[:cap(w.readyQueue.tickets)])
	s.items, s.ready, s.tickets = w.schedule.items[:0], w.readyQueue.ready[:0], w.readyQueue.tickets[:0]
	w.schedule, w.readyQueue.ready, w.readyQueue.tickets = schedule{}, nil, nil
}

// Close ends the coroutines.
func (s *Spare) Close() {
	for _, c := range s.idle {
		c.stop()
	}
	*s = Spare{}
}
