package stats

import "github.com/windtunnel/windtunnel/core/wire"

// This file has the wire encoding of a job's accounting. A Reconciliation compares Books with the plan, in one Line for
// each shard. Coverage is the part of the executed requests on which the quantiles are based. books.go and reconcile.go
// explain the fields.

// Fields implements wire.Message.
func (r *Reconciliation) Fields(c *wire.Coder) {
	wire.Nested(c, 1, &r.Sum)
	wire.List(c, 2, &r.Lines)
	wire.Nested(c, 3, &r.Share)
}

// Fields implements wire.Message.
func (l *Line) Fields(c *wire.Coder) {
	c.String(1, &l.Datacenter)
	c.String(2, &l.Workflow)
	wire.Enum(c, 3, &l.Shard)
	c.Uint64(4, &l.Planned)
	wire.Nested(c, 5, &l.Applied)
	wire.Nested(c, 6, &l.Refused)
	c.Uint64(7, &l.WorkerLost)
	c.Uint64(8, &l.Unknown)
	c.Bool(9, &l.Uncounted)
	c.Uint64(10, &l.Missing)
	c.Uint64(11, &l.Excess)
	wire.Enum(c, 12, &l.Open)
	wire.Enum(c, 13, &l.Broken)
	c.Uint64(14, &l.NotRun)
	c.Uint64(15, &l.UserTime)
	c.Uint64(16, &l.UserTimeLost)
	c.Uint64(17, &l.UserTimeStalled)
	c.Duration(18, &l.LongestStall)
}

// Fields implements wire.Message.
func (c *Coverage) Fields(w *wire.Coder) {
	w.Uint64(1, &c.Samples)
	w.Uint64(2, &c.Lacking)
	w.Bool(3, &c.Uncounted)
	w.Uint64(4, &c.Windows)
	w.Uint64(5, &c.Expected)
	w.Uint64(6, &c.Merged)
}
