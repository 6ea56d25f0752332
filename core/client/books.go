package client

import (
	"cmp"
	"maps"
	"slices"

	"github.com/windtunnel/windtunnel/core/incident"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
)

// Books is a client's running account of a job: the accumulated content of its pushes.
type Books struct {
	// From is the number of the first push that is included: 1, unless the session started later. Earlier pushes
	// are not included, and do not count as missing.
	From   uint64
	Status protocol.JobStatus                 // the newest status
	Final  *protocol.JobResult                // the newest revision; nil before the end
	Result map[string]protocol.WorkflowResult // by workflow, the newest revision
	Gaps   []protocol.Gap                     // pushes that were dropped before they reached the session
	Pushes uint64                             // the number of pushes received

	windows map[int64]protocol.WindowCounts // by window number, the newest revision
	bound   int                             // the maximum length of windows
	folded  stats.Counts                    // sum of the oldest windows, which were removed to stay within bound
	through int64                           // the newest window that was folded
	record  *incident.Record                // the newest pushed record of the job's incidents
}

func newTotals(bound int, from uint64) Books {
	return Books{
		From: from, Result: map[string]protocol.WorkflowResult{}, windows: map[int64]protocol.WindowCounts{},
		bound: bound, through: -1 << 63,
	}
}

// Windowed returns the sum of the newest revisions of all windows.
func (b *Books) Windowed() stats.Counts {
	sum := b.folded
	for _, k := range slices.Sorted(maps.Keys(b.windows)) {
		sum, _ = sum.Add(b.windows[k].Counts) // no overflow: the gate refuses counts that would cause one
	}
	return sum
}

// Windows returns the newest revision of each window, in ascending order.
func (b *Books) Windows() []protocol.WindowCounts {
	out := make([]protocol.WindowCounts, 0, len(b.windows))
	for _, k := range slices.Sorted(maps.Keys(b.windows)) {
		out = append(out, b.windows[k])
	}
	return out
}

// take adds one push. fresh reports whether it brought the job's result, or the next revision of it.
func (b *Books) take(p *protocol.Push) (fresh bool) {
	b.Pushes++
	if p.Status != nil {
		b.Status = *p.Status
		b.record, b.Status.Incident = cmp.Or(p.Status.Incident, b.record), nil
	}
	for i := range p.Windows {
		b.window(protocol.CountsOf(&p.Windows[i]))
	}
	if p.Gap != nil {
		b.gap(max(p.Gap.From, b.From), p.Gap.To)
		for _, w := range p.Gap.Windows {
			b.window(w)
		}
	}
	if p.Result != nil && p.Result.Revision > b.Result[p.Result.Workflow].Revision {
		b.Result[p.Result.Workflow] = *p.Result
	}
	if p.Final != nil && (b.Final == nil || p.Final.Revision > b.Final.Revision) {
		final := *p.Final
		b.Final = &final
		return true
	}
	return false
}

// maxGapsKept bounds Books.Gaps. Beyond it, the two oldest gaps are merged into one, which then also covers the pushes
// that arrived between them.
const maxGapsKept = 1024

func (b *Books) gap(from, to uint64) {
	b.Gaps = append(b.Gaps, protocol.Gap{From: from, To: to})
	if len(b.Gaps) > maxGapsKept {
		b.Gaps[1].From = b.Gaps[0].From
		b.Gaps = slices.Delete(b.Gaps, 0, 1)
	}
}

// window stores the counts of a window, unless it was folded or its stored revision is at least as new.
func (b *Books) window(w protocol.WindowCounts) {
	if w.K <= b.through || w.Revision <= b.windows[w.K].Revision { // K is the number of the window
		return
	}
	b.windows[w.K] = w
	if len(b.windows) > b.bound {
		b.fold()
	}
}

// fold moves the earlier half of the windows into one sum. If Config.Windows is large enough, they are too old for
// further revisions.
func (b *Books) fold() {
	for _, k := range slices.Sorted(maps.Keys(b.windows))[:len(b.windows)/2] {
		b.folded, _ = b.folded.Add(b.windows[k].Counts)
		b.through = k
		delete(b.windows, k)
	}
}

func (b *Books) clone() Books {
	c := *b
	c.Result = maps.Clone(b.Result)
	c.windows = maps.Clone(b.windows)
	c.Gaps = slices.Clone(b.Gaps)
	return c
}
