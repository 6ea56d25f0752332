package stats

import (
	"github.com/windtunnel/windtunnel/core/wire"
)

// Window holds the statistics of all streams for one interval of a job's clock. A late entry causes a new revision. A
// greater revision replaces a smaller revision; they are never added. A Window shares no memory with the Collector.
type Window struct {
	K        int64  // the index of the interval
	Revision uint32 // from 1; increases by one each time the Collector returns the window
	Parts    []Part // ascending by datacenter, then workflow; only parts with at least one entry
}

// Part is what one datacenter's streams of one workflow did in a window.
type Part struct {
	Datacenter string
	Workflow   string
	Streams    uint32 // how many streams have an entry in it
	Entries    uint32 // how many entries were added up
	Merged     uint32 // how many other entries the workers merged into these entries
	Tally      Tally  // without the causes of errors
}

// Counts returns the sum over the parts.
func (w *Window) Counts() Counts {
	var sum Counts
	for i := range w.Parts {
		// Cannot overflow: the Collector refuses entries whose sum over the whole job would.
		sum, _ = sum.Add(w.Parts[i].Tally.Counts)
	}
	return sum
}

// Requests is like Counts, but counts each request of an iteration, where Counts counts the whole iteration once.
func (w *Window) Requests() Counts {
	var sum Counts
	for i := range w.Parts {
		sum, _ = sum.Add(w.Parts[i].Tally.InRequests().Counts)
	}
	return sum
}

// Fields implements wire.Message.
func (w *Window) Fields(c *wire.Coder) {
	c.Int64(1, &w.K)
	wire.Enum(c, 2, &w.Revision)
	wire.List(c, 3, &w.Parts)
}

// Fields implements wire.Message.
func (p *Part) Fields(c *wire.Coder) {
	c.String(1, &p.Datacenter)
	c.String(2, &p.Workflow)
	wire.Enum(c, 3, &p.Streams)
	wire.Enum(c, 4, &p.Entries)
	wire.Enum(c, 5, &p.Merged)
	wire.Nested(c, 6, &p.Tally)
}
