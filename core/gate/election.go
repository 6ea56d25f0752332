package gate

import (
	"cmp"
	"context"
	"sync/atomic"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/ledger"
	"github.com/windtunnel/windtunnel/core/rpc"
)

// election is a gate's part in leader election. The election task owns all fields that are not atomic.
type election struct {
	env    core.Env
	ledger ledger.Shared
	self   ledger.Candidate
	length time.Duration   // the duration of a lease
	ctx    context.Context // ends when the gate has stopped
	stop   context.CancelFunc
	rules  *leaseRules // invariant checks; nil in production
	// stops points to Gate.stops, the cancellations that the ledger may not have yet.
	stops    *stopBook
	until    atomic.Int64                     // core.Instant at which the gate stops leading unless it renews the lease
	leader   atomic.Pointer[ledger.Candidate] // the other gate that leads, as far as is known
	term     *term                            // nil on a standby; set while the term still reads the ledger
	failure  atomic.Pointer[error]            // error of the last ledger call; nil if it succeeded
	answered core.Instant                     // when the last successful ledger call was sent
	outage   absence                          // the latest interval in which the ledger did not respond
}

const (
	// renewals is how often per lease duration the holder renews the lease, and a standby tries to take it.
	renewals = 3
	// leaseMargin allows for clock drift: the holder of a lease stops leading this many percent before the lease
	// expires.
	leaseMargin = 10
)

func newElection(env core.Env, config *Config, shared ledger.Shared, listens core.Address) *election {
	e := &election{
		env: env, ledger: shared, length: config.Lease,
		self: ledger.Candidate{ID: env.Rand().Uint64() | 1, Address: cmp.Or(config.Address, string(listens))},
	}
	e.ctx, e.stop = env.WithCancel(context.Background())
	e.rules = newLeaseRules(e)
	return e
}

// run is the task that makes the gate lead while it has the lease, until the shutdown of the node. prepare creates the
// state of a new term.
func (e *election) run(prepare func() *term) {
	defer e.stop()
	for e.env.Context().Err() == nil {
		started := e.env.Now()
		e.renew()
		e.followLease(prepare)
		wait := e.length / renewals
		if e.term == nil {
			wait /= 2 // a standby polls more often, because the leader's lease may expire at any moment
		}
		_ = e.env.Sleep(e.env.Context(), max(wait-e.env.Now().Sub(started), 0))
	}
	if e.term != nil { // wait while the term's task stores the jobs
		_ = e.env.NewSignal().Wait(e.term.ctx, core.Forever)
	}
	e.release(context.Background())
}

// release ends the gate's lease, so that another gate can lead at once.
func (e *election) release(ctx context.Context) {
	ctx, cancel := e.env.WithTimeout(ctx, e.length/renewals)
	defer cancel()
	if err := e.ledger.Release(ctx, e.self); err != nil {
		e.env.Log().Warn("the lease was not released: no other gate can lead until it has expired", "error", err)
	}
}

// renew takes or renews the lease.
func (e *election) renew() {
	sent := e.env.Now()
	ctx, cancel := e.env.WithTimeout(e.env.Context(), e.length/renewals)
	defer cancel()
	returned := e.rules.beforeLeaseCall()
	holder, err := e.ledger.Lease(ctx, e.self, e.length)
	returned(holder, err)
	switch {
	case err != nil:
		if e.failure.Load() == nil && e.env.Context().Err() == nil {
			e.env.Log().Warn("the ledger does not respond: no gate can begin to lead", "error", err)
		}
		// The known leader's lease has run out too, unless the ledger fails only for this gate.
		if sent.Sub(e.answered) >= e.length {
			e.leader.Store(nil)
		}
	case holder == e.self:
		e.until.Store(int64(sent.Add(e.length / 100 * (100 - leaseMargin))))
	default:
		e.stops.expire(sent) // The leader gets these cancellations from clients or managers.
		e.until.Store(0)
		if before := e.leader.Swap(&holder); before == nil || *before != holder {
			e.logHolder(holder)
		}
	}
	if err != nil {
		e.failure.Store(&err)
		return
	}
	if e.failure.Swap(nil) != nil {
		e.outage = absence{e.answered, e.env.Now()}
	}
	e.answered = sent
}

func (e *election) logHolder(holder ledger.Candidate) {
	if holder.Address == e.self.Address {
		e.env.Log().Info("no gate leads until the lease of this gate's earlier process has ended", "lease", e.length)
		return
	}
	e.env.Log().Info("another gate leads", "address", holder.Address)
}

// followLease begins the gate's term as leader when it has the lease, and ends the term when it has lost the lease.
func (e *election) followLease(prepare func() *term) {
	if e.term != nil && e.term.ctx.Err() != nil { // the term has failed, e.g. another gate has claimed the ledger
		if !e.term.begun.Load() {
			e.giveWay()
		}
		e.term = nil
	}
	switch leads := e.env.Now() < core.Instant(e.until.Load()); {
	case leads && e.term == nil:
		e.leader.Store(nil)
		t := prepare()
		e.term = t
		e.env.Go("term", func() { e.lead(t) })
	case !leads && e.term != nil:
		e.env.Log().Warn("the gate stands by: its lease has ended")
		e.term.cancel()
		e.term = nil
	}
}

// giveWay releases the lease of a gate that could not begin to lead. Another gate may succeed: for example, only a
// newer gate can read a ledger that a newer version has written.
func (e *election) giveWay() {
	e.until.Store(0)
	e.release(e.env.Context())
}

// lead begins a term with the jobs of the ledger.
func (e *election) lead(t *term) {
	if err := t.claim(e.ledger); err != nil {
		t.fail(err)
		return
	}
	if t.ctx.Err() != nil {
		return
	}
	e.env.Log().Info("this gate leads", "jobs", len(t.order))
	t.applyStops(t.stops.list()) // cancel the jobs whose cancellations the ledger may not have yet
	t.begin()
}

// standsBy returns the response of a gate that does not lead.
func (e *election) standsBy() error {
	switch leader := e.leader.Load(); {
	case leader == nil:
		return rpc.Errorf(rpc.StandBy, "no gate leads at the moment")
	case leader.Address == e.self.Address:
		return rpc.Errorf(rpc.StandBy, "no gate leads until the lease of its earlier process has ended")
	default:
		return rpc.Errorf(rpc.StandBy, "the gate at %s leads", leader.Address)
	}
}
