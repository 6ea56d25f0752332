package sim

import "github.com/windtunnel/windtunnel/sim/choice"

// readyQueue is the queue of ready tasks, in order of arrival, while a Picker decides which one runs next. Without a
// Picker ready tasks stay in the schedule, where each has drawn a rank, and the lowest rank runs first.
type readyQueue struct {
	picker  choice.Picker
	ranker  choice.Ranker // nil: ranks are not needed
	ready   []choice.Ready
	tickets []*ticket // the scheduling handle of each task in ready
	ranks   []uint16  // the smallest ranks that explain the order so far; only for the ranker
	// the shared resources that were used since the last pick
	touched choice.Touched
}

func newReadyQueue(chooser choice.Chooser) readyQueue {
	l := readyQueue{picker: choice.PickerOf(chooser)}
	l.ranker, _ = l.picker.(choice.Ranker)
	return l
}

// runPickedTask resumes the task that the Picker picks, and reports whether it did. It resumes nothing while the
// schedule has items for this instant: these are ready tasks that have yet to join the queue, or callbacks.
func (w *World) runPickedTask() bool {
	l := &w.readyQueue
	if len(l.ready) == 0 {
		return false
	}
	if first := w.schedule.first(); first != nil && first.due <= w.now {
		return false
	}
	at := l.picker.Next(l.ready, l.touched)
	l.touched = 0
	if at < 0 || at >= len(l.ready) {
		at = 0
	}
	t := l.tickets[at].task
	if l.ranker != nil {
		l.raiseRanks(l.ranks[at], l.ready[at].Arrival)
	}
	l.removeAt(at)
	t.ticket.pending = false
	t.ticket.gen++ // invalidates what the schedule still has for this ticket
	w.resume(t)
	return true
}

// add adds a ready task to the queue, and keeps the queue sorted by arrival number. The task may not belong at the end,
// because a timer gets its arrival number when it is set, and not when it fires.
func (l *readyQueue) add(it item) {
	t := it.ticket.task
	l.ready = append(l.ready, choice.Ready{Stream: &t.rankStream, N: t.rankStream.Draws() - 1, Arrival: it.arrival()})
	l.tickets = append(l.tickets, it.ticket)
	if l.ranker != nil {
		l.ranks = append(l.ranks, 0)
	}
	for i := len(l.ready) - 1; i > 0 && l.ready[i].Arrival < l.ready[i-1].Arrival; i-- {
		l.ready[i], l.ready[i-1] = l.ready[i-1], l.ready[i]
		l.tickets[i], l.tickets[i-1] = l.tickets[i-1], l.tickets[i]
		if l.ranker != nil {
			l.ranks[i], l.ranks[i-1] = l.ranks[i-1], l.ranks[i]
		}
	}
}

// raiseRanks is called when something with this rank and arrival number runs. It raises the ranks of the tasks that
// remain in the queue, so that each sorts after it by (rank, arrival).
func (l *readyQueue) raiseRanks(rank uint16, arrival uint64) {
	for i := range l.ranks {
		minimum := rank
		if arrival > l.ready[i].Arrival && rank < ranks-1 { // the constant ranks is the number of different ranks
			minimum++
		}
		l.ranks[i] = max(l.ranks[i], minimum)
	}
}

// removeAt removes the task at an index from the queue.
func (l *readyQueue) removeAt(at int) {
	if l.ranker != nil {
		if rank := l.ranks[at]; rank > 0 {
			l.ranker.Ranked(l.ready[at], int(rank))
		}
		l.ranks = append(l.ranks[:at], l.ranks[at+1:]...)
	}
	l.ready = append(l.ready[:at], l.ready[at+1:]...)
	l.tickets = append(l.tickets[:at], l.tickets[at+1:]...)
}

// remove removes a ticket from the queue, and reports whether it was there.
func (l *readyQueue) remove(t *ticket) bool {
	for i, queued := range l.tickets {
		if queued == t {
			l.removeAt(i)
			return true
		}
	}
	return false
}
