package control

import (
	"context"
	"testing"
	"time"

	"github.com/eapache/go-resiliency/breaker"
	"github.com/eapache/go-resiliency/semaphore"
	group "github.com/golang/groupcache/singleflight"
	"github.com/jackc/puddle/v2"
	"github.com/jonboulle/clockwork"
	bucket "github.com/juju/ratelimit"
	"github.com/sony/gobreaker/v2"
	"github.com/sourcegraph/conc"
	"github.com/sourcegraph/conc/pool"
	"go.uber.org/ratelimit"
	"golang.org/x/sync/errgroup"
	weighted "golang.org/x/sync/semaphore"
	"golang.org/x/sync/singleflight"
	"golang.org/x/time/rate"

	"github.com/windtunnel/windtunnel/sim/ops"
)

// The tests of this file run ops.Check on limiters, pools and similar types of widely used libraries. These types are
// taken to be correct, so a finding here is a false alarm.
//
// ops.End marks an operation that is called when all goroutines have returned, and ops.Last an operation after which
// its goroutine makes no further call. ops.Arg makes the arguments of one type.
func TestErrgroup(t *testing.T) {
	type group = errgroup.Group
	ops.Check(t, func() *group { g := &group{}; g.SetLimit(2); return g },
		(*group).Go, (*group).TryGo, ops.End((*group).Wait))
}

func TestWeighted(t *testing.T) {
	ops.Check(t, func() *weighted.Weighted { return weighted.NewWeighted(2) }, (*weighted.Weighted).Acquire,
		(*weighted.Weighted).TryAcquire, (*weighted.Weighted).Release, ops.Arg(func(int) int64 { return 1 }))
}

func TestSingleflight(t *testing.T) {
	ops.Check(t, func() *singleflight.Group { return &singleflight.Group{} }, (*singleflight.Group).Do,
		(*singleflight.Group).DoChan, (*singleflight.Group).Forget)
}

func TestGroupcacheSingleflight(t *testing.T) {
	ops.Check(t, func() *group.Group { return &group.Group{} }, (*group.Group).Do)
}

func TestLimiter(t *testing.T) {
	ops.Check(t, func() *rate.Limiter { return rate.NewLimiter(2, 2) }, (*rate.Limiter).Allow, (*rate.Limiter).Wait,
		(*rate.Limiter).WaitN, (*rate.Limiter).Reserve, (*rate.Reservation).Cancel, (*rate.Limiter).SetLimit,
		(*rate.Limiter).SetBurst, (*rate.Limiter).Tokens)
}

func TestUberLimiter(t *testing.T) {
	ops.Check(t, func() ratelimit.Limiter { return ratelimit.New(10) }, ratelimit.Limiter.Take)
}

// The bucket fills fast: a call that takes more than 20 s counts as one that never returns.
func TestBucket(t *testing.T) {
	ops.Check(t, func() *bucket.Bucket { return bucket.NewBucket(time.Millisecond, 2) }, (*bucket.Bucket).Take,
		(*bucket.Bucket).TakeAvailable, (*bucket.Bucket).Available, (*bucket.Bucket).Wait)
}

func TestGobreaker(t *testing.T) {
	type breaker = gobreaker.CircuitBreaker[int]
	ops.Check(t, func() *breaker { return gobreaker.NewCircuitBreaker[int](gobreaker.Settings{}) },
		(*breaker).Execute, (*breaker).State, (*breaker).Counts)
}

func TestBreaker(t *testing.T) {
	ops.Check(t, func() *breaker.Breaker { return breaker.New(1, 1, time.Second) }, (*breaker.Breaker).Run,
		(*breaker.Breaker).Go, (*breaker.Breaker).GetState)
}

func TestSemaphore(t *testing.T) {
	ops.Check(t, func() *semaphore.Semaphore { return semaphore.New(2, time.Second) }, (*semaphore.Semaphore).Acquire,
		(*semaphore.Semaphore).IsEmpty)
}

func TestPuddle(t *testing.T) {
	type resources = puddle.Pool[int]
	ops.Check(t, func() *resources {
		p, err := puddle.NewPool(&puddle.Config[int]{
			Constructor: func(context.Context) (int, error) { return 1, nil }, Destructor: func(int) {}, MaxSize: 2,
		})
		if err != nil {
			t.Fatal(err)
		}
		return p
	},
		(*resources).Acquire, (*resources).TryAcquire, (*resources).CreateResource, (*resources).Reset,
		(*puddle.Resource[int]).Release, (*puddle.Resource[int]).Destroy, ops.Last((*resources).Close))
}

func TestFakeClock(t *testing.T) {
	type clock = clockwork.FakeClock
	ops.Check(t, func() *clock { return clockwork.NewFakeClockAt(time.Unix(0, 0)) }, (*clock).Advance, (*clock).After,
		(*clock).Sleep, (*clock).Now, (*clock).NewTimer, clockwork.Timer.Stop, clockwork.Timer.Reset)
}

func TestConcWaitGroup(t *testing.T) {
	ops.Check(t, conc.NewWaitGroup, (*conc.WaitGroup).Go, ops.End((*conc.WaitGroup).Wait))
}

func TestConcPool(t *testing.T) {
	ops.Check(t, func() *pool.ErrorPool { return pool.New().WithMaxGoroutines(2).WithErrors() },
		(*pool.ErrorPool).Go, ops.End((*pool.ErrorPool).Wait))
}
