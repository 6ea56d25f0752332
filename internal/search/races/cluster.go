package races

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/records"
	"github.com/windtunnel/windtunnel/internal/search/clusterhost/nodes"
	"github.com/windtunnel/windtunnel/internal/search/gotest/run"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
	"github.com/windtunnel/windtunnel/internal/search/races/journey"
	"github.com/windtunnel/windtunnel/internal/search/races/sequencer"
	"github.com/windtunnel/windtunnel/internal/simlib/findings/account"
)

const (
	maxClusterTime = time.Minute     // the real time after which a cluster begins no further run
	maxClusterAge  = 3 * time.Minute // the virtual time after which a cluster begins no further group
)

// reusedCluster is one start of the service under test, which many runs of several groups share. It is their
// run.Harness.
type reusedCluster struct {
	*enumerator
	members  batch            // the groups of this cluster, in the order in which they run
	current  int              // the index of the latest member (a group of this cluster) that has begun
	until    time.Time        // the real time after which no further group begins
	ordering journey.Ordering // who decides the order of the statements: the host, or random delays
	tap      nodes.Tap        // tells the driver, the test that sends the requests, what to run
}

func (e *enumerator) newCluster(b batch, how journey.Ordering) *reusedCluster {
	limit := min(time.Until(e.Until), maxClusterTime)
	return &reusedCluster{enumerator: e, members: b.clusterMembers(), ordering: how, until: time.Now().Add(limit)}
}

// run runs the cluster. It returns an error if the cluster has ended early: before the tap has told the driver to stop.
func (c *reusedCluster) run(ctx context.Context, o run.Options) (run.Result, error) {
	t := c.members[0].test
	t.Harness, t.MaxSteps, t.Timeout = c, 0, t.Timeout+maxClusterTime
	r, err := t.Run(ctx, o)
	return r, c.finish(r, err, ctx.Err() != nil)
}

// finish accounts for the run during which the cluster has ended, and returns why it has ended early.
func (c *reusedCluster) finish(r run.Result, err error, interrupted bool) error {
	switch runs := &c.members[c.current].runs; {
	case interrupted:
		runs.abandon(account.Interrupted)
	case err != nil:
		runs.abandon(account.NoResult)
	case r.Records.Has(records.Unreusable):
		runs.abandon(account.Discarded)
	case r.Failure != nil, r.TimedOut:
		runs.crash()
	case len(r.Skipped) > 0:
		runs.abandon(account.Skipped)
	default:
		runs.abandon(account.NoResult)
	}
	switch {
	case err != nil:
	case r.Failure != nil:
		err = errors.New(r.Failure.Message)
	case r.TimedOut:
		err = errors.New("it takes too long")
	case len(r.Skipped) > 0:
		err = errors.New(r.Skipped[0].Reason)
	}
	return err
}

// Start implements run.Harness.
func (c *reusedCluster) Start(ctx context.Context, _ run.Test, p overlay.Run, o run.Options) (run.Result, error) {
	var groups []journey.Group
	for _, g := range c.members {
		groups = append(groups, g.group)
	}
	// Draw no delay until a timer fires: judging the resulting timeout would need a second run.
	p.Env, p.Strategy.Deadline = append(p.Env, journey.Variable(groups...)), 0
	return c.start(ctx, c.members[0].test, p, o, c.ordering, runCounter{c.tap, c})
}

// sequence returns the members in the form that package sequencer runs. Each member continues while its results are
// valid, and while it has orders and time left in this round. The enumerator gives every group some orders in each
// round.
func (c *reusedCluster) sequence() (groups []sequencer.Group) {
	for i, g := range c.members {
		var began time.Time
		g.Continues = func(runs int) bool {
			if runs == 0 {
				began = time.Now()
			}
			// A member gets at least shortRound runs, even if they take longer than its time in this round.
			hasTime := time.Now().Before(c.until) && (runs < shortRound || time.Since(began) < c.timePerGroup)
			return c.hasValidResults(g) && (runs == 0 || runs < c.maxRuns && hasTime)
		}
		group := sequencer.Group{Director: g.Search, Requests: g.Requests}
		if i > 0 {
			for _, id := range slices.Compact(slices.Clone(g.group.Steps)) {
				group.Expected = append(group.Expected, c.observed[id].statements)
			}
		}
		groups = append(groups, group)
	}
	return groups
}

// mayBeginGroup decides whether the member with the index number runs. age is the virtual time since the service was
// ready. The current member begins again if the driver has restarted the service.
func (c *reusedCluster) mayBeginGroup(number int, age time.Duration) bool {
	if number > c.current && (number == len(c.members) || age > maxClusterAge || time.Now().After(c.until) ||
		!c.hasValidResults(c.members[c.current])) {
		return false
	}
	c.current = number
	return true
}
