package worker

import (
	"errors"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/backpressure"
	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/core/internal/jobclock"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/core/wire"
)

// outgoing is a report to be sent, and the attempts whose batches it contains.
type outgoing struct {
	class    core.Class
	report   protocol.Report
	attempts []*attempt
}

// A report must fit into one message. Entries grow with the number of causes of failure, since each has an example.
const (
	maxReport = 3 << 20   // bytes of all entries; the network takes messages of core.DefaultMessageLimit
	maxEntry  = 128 << 10 // bytes of one entry: eight full sketches and the maximum number of causes
	maxSteps  = 640 << 10 // bytes of the steps and their requests in one entry

	maxFailures = stats.MaxFailureBytes + 4<<10 // bytes of the failures in one entry
)

// closeEndedWindows closes the windows that have ended, and turns their statistics into entries.
func (w *Worker) closeEndedWindows(now core.Instant) {
	for _, a := range w.attempts {
		now := a.planClock.at(now)
		if !a.hasEnded() && a.windows.Index(a.clock.At(time.Duration(now))) > a.window {
			a.drainTally(now)
			a.outbox.Cut(time.Duration(now))
		}
	}
}

// flush is like closeEndedWindows, but also makes entries of the windows that have not ended.
func (w *Worker) flush() {
	for _, a := range w.attempts {
		if !a.hasEnded() {
			now := a.planClock.at(w.env.Now())
			a.drainTally(now)
			a.outbox.Flush(time.Duration(now))
		}
	}
}

// report hands due entries to the report task. Only one report is in flight, so an outbox knows the result of sending a
// batch before it returns the next batch. The backpressure level delays only periodic entries; the last entries of an
// attempt are sent at once.
func (w *Worker) report(now core.Instant) {
	if w.sending || now < w.nextReport {
		return
	}
	// Interim totals are the counts of running attempts so far. They go in a report of their own, before any entries.
	if due := w.gatherInterim(now); len(due) > 0 {
		report := protocol.Report{Worker: w.config.Name, Incarnation: w.incarnation, Interim: due}
		w.sending = w.reports.Put(outgoing{class: core.Low, report: report})
		return
	}
	periodic := w.periodicDue(now)
	out, full := w.gather(now, periodic)
	w.rules.gathered(now, out.attempts, full)
	// w.partial says that the previous periodic report was full, so this report only carries the rest of its entries.
	if periodic && !w.partial && len(out.attempts) > 0 {
		w.flushed = now
	}
	if periodic {
		w.partial = full
	}
	if len(out.attempts) > 0 {
		w.sending = w.reports.Put(out) // never full: no other report is being sent
	}
}

// maxEntry returns the maximum size of this attempt's entries.
func (a *attempt) maxEntry() int {
	size := maxEntry
	if a.hasSteps {
		size += maxSteps
	}
	if a.hasExtraTallies {
		// An entry may also have the statistics of its measured requests alone (Entry.Measured), and the waiting times
		// of requests in flight (Entry.Waiting). Each may be as large as the rest of the entry.
		size *= 3
	}
	if a.hasFailures {
		size += maxFailures
	}
	return size
}

// gather takes the entries to send out of the outboxes of ended attempts, or of all attempts if periodic is set. full
// reports that there may be more.
func (w *Worker) gather(now core.Instant, periodic bool) (out outgoing, full bool) {
	maxEntries, size := protocol.MostEntries, 0
	if w.env.Rare("worker/one-entry-a-report") {
		maxEntries = 1
	}
	out.class = core.Low
	out.report.Worker, out.report.Incarnation = w.config.Name, w.incarnation
	measured := 0 // entries counted in size; counting lazily saves encoding the last attempt's entries
	for _, a := range w.attempts {
		if !periodic && !a.hasEnded() {
			continue
		}
		for ; measured < len(out.report.Entries); measured++ {
			w.encoded = wire.Append(w.encoded[:0], &out.report.Entries[measured])
			size += len(w.encoded)
		}
		room := min(maxEntries-len(out.report.Entries), (maxReport-size)/a.maxEntry())
		full = full || room <= 0
		batch := a.outbox.Batch(time.Duration(now), room)
		if len(batch) == 0 {
			continue
		}
		if a.hasEnded() {
			out.class = core.High
		}
		out.attempts = append(out.attempts, a)
		if a.run.Measure != nil {
			at := a.clock.At(time.Duration(a.planClock.at(now)))
			out.report.Times = append(out.report.Times, jobclock.JobTime{Job: a.run.Stream.Job, Earliest: at})
		}
		out.report.Entries = slices.Grow(out.report.Entries, len(batch))
		for _, e := range batch {
			out.report.Entries = append(out.report.Entries, *e)
			if e.N == 1 {
				first := &out.report.Entries[len(out.report.Entries)-1]
				first.ClockAhead, first.Elapsed = a.clockAhead, a.run.Elapsed
			}
		}
		full = full || len(batch) == room
	}
	return out, full
}

// setLevel takes the backpressure level from the manager. An unknown level counts as REJECT. At that level the worker's
// jobs seem to make no progress, so the log says when it begins and ends.
func (w *Worker) setLevel(level backpressure.Level) {
	if !level.Known() {
		level = backpressure.Reject
	}
	wasReject := w.level == backpressure.Reject
	w.level = level
	if wasReject != (level == backpressure.Reject) {
		for _, a := range w.attempts {
			w.logLevel(a)
		}
	}
}

func (w *Worker) logLevel(a *attempt) {
	w.env.Log().Info("the backpressure level of this worker is "+w.level.String(), "stream", a.run.Stream.String())
}

// periodicDue reports whether entries of running attempts may be sent now: for every window at NONE, every second
// window at THROTTLE, every fourth at BATCH, never at REJECT. If the entries did not fit into one report, the next
// report follows at once: otherwise the last attempts would never be reported.
func (w *Worker) periodicDue(now core.Instant) bool {
	var every time.Duration
	switch w.level {
	case backpressure.None:
		return true
	case backpressure.Throttle:
		every = 2
	case backpressure.Batch:
		every = 4
	default:
		return false
	}
	if w.partial {
		return true
	}
	size := time.Minute
	for _, a := range w.attempts {
		size = min(size, a.windows.Size)
	}
	// Subtract half a window, because the task wakes only approximately at the end of a window.
	return now.Sub(w.flushed) >= every*size-size/2
}

// reportLoop sends reports, one at a time. Waiting for a new connection delays no other task.
func (w *Worker) reportLoop() {
	for {
		out, err := w.reports.Take(w.ctx)
		if err != nil {
			return
		}
		ctx, cancel := w.env.WithTimeout(w.ctx, w.config.CallTimeout)
		err = rpc.Notify(ctx, w.node, w.managers.current(), out.class, protocol.MethodReport, &out.report)
		cancel()
		if err != nil {
			w.counters.reportsUnsent.Add(1)
		}
		w.commands.MustDo(func() { w.reportSent(out, err) })
	}
}

// reportSent passes the result of sending a report to the outboxes. An outbox may reuse the sequence numbers of the
// entries only if the report was certainly not delivered.
func (w *Worker) reportSent(out outgoing, err error) {
	w.sending = false
	for _, a := range out.attempts {
		a.outbox.Settle(errors.Is(err, core.ErrDefinite))
	}
	if err == nil {
		core.Publish(w.env, out.report.Entries) // not earlier: an outbox may merge the entries of a failed report
		w.failedReports = 0
		return
	}
	w.failedReports++ // a manager that is gone refuses at once: without a wait this would be a busy loop
	w.nextReport = w.env.Now().Add(w.retries.Wait(w.env.Rand(), w.failedReports))
}

// expireAttempts forgets attempts that are complete, and ended attempts whose entries were not acknowledged within
// Config.Retention.
func (w *Worker) expireAttempts(now core.Instant) {
	w.tombstones.expire(now)
	w.attempts = slices.DeleteFunc(w.attempts, func(a *attempt) bool {
		if !a.hasEnded() {
			return false
		}
		old := now.Sub(a.endedAt) > w.config.Retention
		if old && !a.outbox.Done() {
			a.drop("retention is over", true)
		}
		if !old && !a.isComplete() {
			return false
		}
		w.tombstones.add(a.run.Stream, a.running(), now)
		w.env.Note(fact.Forgotten{Job: a.run.Stream.String()})
		a.forget()
		return true
	})
}

// drop discards entries that are not durable, and logs it.
func (a *attempt) drop(why string, expired bool) {
	entries, _ := a.outbox.Fill()
	if entries > 0 {
		a.worker.counters.entriesDropped.Add(uint64(entries))
		a.worker.env.Note(fact.EntriesDropped{
			Stream: a.run.Stream, Count: uint64(entries), Why: why, Expired: expired,
		})
		a.worker.env.Log().Warn("entries dropped", "stream", a.run.Stream.String(), "entries", entries,
			"why", why)
	}
	a.outbox.Close()
}
