package tried

import (
	"context"
	"testing"
	"time"

	"github.com/alitto/pond/v2"
	"github.com/eapache/go-resiliency/batcher"
	"github.com/failsafe-go/failsafe-go/bulkhead"
	"github.com/failsafe-go/failsafe-go/circuitbreaker"
	"github.com/gammazero/workerpool"
	"golang.org/x/sync/semaphore"

	"github.com/windtunnel/windtunnel/sim/ops"
)

// ops.Check calls the listed methods concurrently. A method in ops.Last is called at most once.
func TestPond(t *testing.T) {
	ops.Check(t, func() pond.Pool { return pond.NewPool(2, pond.WithQueueSize(2)) }, pond.Pool.Go, pond.Pool.Submit,
		pond.Pool.TrySubmit, pond.Task.Wait, pond.Pool.Resize, ops.Last(pond.Pool.StopAndWait))
}

func TestWorkerPool(t *testing.T) {
	type pool = workerpool.WorkerPool
	ops.Check(t, func() *pool { return workerpool.New(2) }, (*pool).Submit, (*pool).SubmitWait, (*pool).Do,
		(*pool).DoWait, (*pool).Pause, (*pool).Stopped, ops.Last((*pool).StopWait))
}

func TestBatcher(t *testing.T) {
	type batches = batcher.Batcher
	ops.Check(t, func() *batches { return batcher.New(time.Second, func([]any) error { return nil }) },
		(*batches).Run, ops.Last((*batches).Shutdown))
}

func TestBulkhead(t *testing.T) {
	type limit = bulkhead.Bulkhead[int]
	use := func(b limit, ctx context.Context) error {
		if err := b.AcquirePermit(ctx); err != nil {
			return err
		}
		b.ReleasePermit()
		return nil
	}
	// With ops.AnyResult, results are not compared: only panics, hangs and leaks are findings.
	ops.Check(t, func() limit { return bulkhead.New[int](2) }, ops.Named("Use", use), limit.TryAcquirePermit,
		limit.AcquirePermitWithMaxWait, ops.AnyResult())
}

func TestCircuitBreaker(t *testing.T) {
	type breaker = circuitbreaker.CircuitBreaker[int]
	ops.Check(t, circuitbreaker.NewWithDefaults[int], breaker.TryAcquirePermit, breaker.RecordFailure,
		breaker.RecordSuccess, breaker.State, breaker.Open, breaker.HalfOpen, breaker.Close)
}

func TestWeighted(t *testing.T) {
	ops.Check(t, func() *semaphore.Weighted { return semaphore.NewWeighted(2) }, (*semaphore.Weighted).Acquire,
		(*semaphore.Weighted).TryAcquire, (*semaphore.Weighted).Release)
}
