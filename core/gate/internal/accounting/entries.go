package accounting

import (
	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
)

// Report has the entries of one job in one worker's report. An entry is a numbered batch of measurements.
type Report struct {
	Source  stats.Source
	Entries []stats.Entry
}

// NoteContact records that a datacenter's relays of entries currently reach the gate without a delay.
func (a *Accounting) NoteContact(datacenter string, now stats.Time) {
	a.collector.Heard(datacenter, a.clock.at(now))
}

// NoteRejection records that the job's backpressure level keeps workers from sending entries.
func (a *Accounting) NoteRejection(now stats.Time) { a.collector.HeldBack(a.clock.at(now)) }

// Apply counts the entries that a datacenter has relayed, and returns the marks that acknowledge them. token is the
// gate's fencing token for the job.
func (a *Accounting) Apply(reports []Report, token uint64, now stats.Time) (marks []protocol.Mark) {
	fresh := true // no entry here was received before
	var taken []*stats.Entry
	evicted, _ := a.collector.Evicted()
	for _, report := range reports {
		for i := range report.Entries {
			e := &report.Entries[i]
			receipt := a.collector.Apply(e, report.Source, a.clock.at(now))
			a.noteReceipt(e, receipt)
			if receipt.Result.Taken() {
				a.recordFollowedChange(e)
				a.recordUserProgress(e)
				a.recordBegin(e)
				a.recordClock(e, report.Source.Worker)
				taken = append(taken, e)
			}
			fresh = fresh && receipt.Result.Taken()
			marks = AddMark(marks, a.markFor(e, report.Source, token, receipt))
		}
	}
	if times, through := a.collector.Evicted(); times > evicted {
		a.config.Note(fact.WindowsEvicted{Job: a.job, Count: times - evicted, Through: through})
		// a.due means that closed windows wait to be pushed to clients. The eviction may have removed them all;
		// PushClosed sets a.due again if a closed window is left.
		a.due = false
	}
	if a.measured != nil && len(taken) > 0 {
		a.setMeasured(core.Publish(a.config.Observer, a.measured.With(taken)))
	}
	a.collector.Publish(&a.Totals.shared)
	core.Publish(a.config.Observer, a.Totals.shared.Snapshot())
	a.config.Note(fact.Merged{Job: a.job})
	if fresh && a.config.Rare("gate/withholds-first-marks") {
		return nil // without marks, the workers resend all these entries
	}
	return marks
}

// Complete records that a datacenter has relayed all entries of the windows up to through.
func (a *Accounting) Complete(datacenter string, through int64, now stats.Time) {
	a.collector.Complete(datacenter, through, a.clock.at(now))
}

// noteReceipt notes whether an entry was applied, or why not.
func (a *Accounting) noteReceipt(e *stats.Entry, r stats.Receipt) {
	if r.Result.Taken() {
		a.config.Note(fact.Applied{
			Stream: e.Stream, N: e.N, Window: e.K, Delta: e.Delta, Cumulative: e.Cumulative, Final: e.Final,
			Late: r.Result == stats.AppliedLate, Unwindowed: r.Result == stats.AppliedUnwindowed,
			Lateness: r.Late,
		})
		return
	}
	why := r.Result.String()
	if r.Err != nil {
		why = r.Err.Error()
	}
	if r.Result == stats.RefusedMalformed {
		a.config.Log().Error("stream broken", "stream", e.Stream.String(), "entry", e.N, "error", r.Err)
	}
	a.config.Note(fact.NotApplied{
		Stream: e.Stream, N: e.N, Result: r.Result, Why: why,
		Broken: r.Result == stats.RefusedMalformed || r.Result == stats.RefusedBroken,
	})
}

// markFor returns the mark that acknowledges an entry.
func (a *Accounting) markFor(e *stats.Entry, source stats.Source, token uint64, r stats.Receipt) protocol.Mark {
	mark := protocol.Mark{
		Stream: e.Stream, Worker: source.Worker, Incarnation: source.Incarnation, Token: token,
		Durable: max(r.Next, 1) - 1,
	}
	switch r.Result {
	case stats.Gap:
		mark.Want = r.Next
	case stats.RefusedClosed, stats.RefusedForeign:
		mark.Closed = true
	case stats.RefusedMalformed, stats.RefusedBroken, stats.RefusedUnknown:
		mark.Ended = true // no entry of this stream will be accepted any more
	case stats.Applied, stats.AppliedLate, stats.AppliedUnwindowed, stats.Duplicate:
		mark.Ended = a.Of(e.Stream).Final
	}
	return mark
}

// AddMark appends a mark. If the last mark is for the same stream, the new mark supersedes and replaces it.
func AddMark(marks []protocol.Mark, mark protocol.Mark) []protocol.Mark {
	if n := len(marks); n > 0 && marks[n-1].Stream == mark.Stream {
		marks = marks[:n-1]
	}
	return append(marks, mark)
}
