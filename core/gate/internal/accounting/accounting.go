// Package accounting counts the requests of one job, each exactly once, and turns the counts into pushes, the numbered
// messages to clients.
//
// An attempt is one worker's run of its part of a workflow, and reports its measurements in numbered entries. Entries
// count once their attempt is opened. An attempt ends with its final entry, or is closed when its worker is lost; the
// accounting then computes a bound for the requests that the worker may have sent without reporting them. Package job
// decides when any of this happens. Nothing here waits, and only Totals is safe for concurrent use. All times are by
// the job's clock.
package accounting

import (
	"log/slog"
	"math"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/gate/internal/pushlog"
	"github.com/windtunnel/windtunnel/core/internal/jobclock"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/core/wire"
	"github.com/windtunnel/windtunnel/internal/corelib/measured"
)

// Observer is the part of a core.Env that never waits: it records what happens, and selects rare branches.
type Observer interface {
	Note(core.Event)
	Log() *slog.Logger
	Rare(point string) bool
}

// Config is how a job is counted and pushed.
type Config struct {
	Observer
	Windows             stats.Config
	PushInterval        time.Duration // between periodic pushes, without backpressure
	PushBytes           int           // maximum size of one push
	LogPushes, LogBytes int           // bounds of the push log
}

// Accounting is the accounting of one job.
type Accounting struct {
	Pushes pushlog.Log
	Totals *Totals

	config    Config
	job       string
	collector *stats.Collector
	openings  openings         // the attempts that were opened
	losses    losses           // the attempts that were closed, because their worker was lost
	measured  *measured.Totals // the totals after the warm-up; nil unless Measure was called
	clock     windowClock
	offsets   []jobclock.Offset // the workers whose clocks differ notably from the job's clock
	pushedAt  stats.Time        // time of the last periodic push
	due       bool              // windows have closed since pushedAt
	held      int               // number of withheld windows, as last noted in a fact.PushHeld
}

// New returns the accounting of a job without attempts. Errors match stats.ErrInvalid.
func New(job string, config Config, now stats.Time) (*Accounting, error) {
	collector, err := stats.NewCollector(job, config.Windows, now)
	return &Accounting{
		Pushes: pushlog.New(job, config.LogPushes, config.LogBytes), Totals: &Totals{},
		config: config, job: job, collector: collector, pushedAt: math.MinInt64,
	}, err
}

// Measure makes the accounting keep totals that exclude the warm-up. Call it before any entry is applied.
func (a *Accounting) Measure(warmUp time.Duration) {
	a.setMeasured(&measured.Totals{WarmUp: warmUp, Window: a.config.Windows.Size})
}

func (a *Accounting) setMeasured(totals *measured.Totals) {
	a.measured = totals
	a.Totals.measured.Store(totals)
}

// Fields encodes or decodes fields 17 to 21 of a job's stored state.
func (a *Accounting) Fields(c *wire.Coder) {
	merges, collector := a.Totals.merges(a.Totals.shared.Snapshot()), []byte(nil)
	if len(a.openings) > 0 { // before the first attempt, the collector is empty and only its clock changes
		collector = a.collector.State()
	}
	c.Uint64(17, &merges)
	c.Bytes(19, &collector)
	wire.Nested(c, 20, &a.openings)
	wire.Nested(c, 21, &a.losses)
	if !c.Decoding() || len(collector) == 0 {
		return
	}
	restored, err := stats.RestoreCollector(a.job, a.config.Windows, collector)
	if err != nil {
		c.Fail(err.Error())
		return
	}
	a.collector, a.Totals.restoredMerges = restored, merges
	restored.Publish(&a.Totals.shared)
}

// LaterFields encodes or decodes fields 25 to 27 of a job's stored state. A ledger without these fields lacks the
// totals after the warm-up.
func (a *Accounting) LaterFields(c *wire.Coder) {
	totals := a.measured
	wire.Optional(c, 25, &totals)
	wire.List(c, 26, &a.offsets)
	c.Duration(27, &a.clock.behind)
	if c.Decoding() {
		a.setMeasured(totals)
	}
}
