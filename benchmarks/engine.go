package main

import (
	"context"
	"math"
	"runtime"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/load/arrivals"
	"github.com/windtunnel/windtunnel/core/load/http"
	"github.com/windtunnel/windtunnel/core/stats"
)

// engineRun is a run of one load-generating engine, without a cluster around it.
type engineRun struct {
	URL   string // empty: each request ends at once, without a network
	Rate  uint64 // requests a second
	Users uint64 // the number of users, as an alternative to Rate
	For   time.Duration
}

// engineResult is what an engineRun measured.
type engineResult struct {
	Planned, Sent    uint64
	Delay50, Delay99 time.Duration // the median and p99 of the generator's delay
	CPU              time.Duration // CPU time for each request
	// These fields are set only in a run with users, which is sampled after 1/4 and after 7/8 of its time. Memory is
	// the increase of bytes in use from before the run to the second sample. Growth is the increase of the live heap,
	// in bytes, between the two samples.
	Memory             uint64
	Growth             int64
	AfterQuarter, Last uint64 // requests sent by the first sample, and by the second
}

// clock is the part of a core.Env that engines use.
type clock struct {
	core.Env
	booted time.Time
}

func (c clock) Now() core.Instant { return core.Instant(time.Since(c.booted)) }

func (clock) Sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

func (r engineRun) measure() (result engineResult, err error) {
	a := load.Assignment{
		Plan:        load.Plan{Rate: load.PerSecond(r.Rate), Duration: r.For},
		Target:      load.Target{Method: "GET", URL: r.URL, Timeout: time.Minute},
		MaxInFlight: 10_000, // as in a worker
	}
	if r.Users > 0 {
		a.Plan = load.WithUsers(load.Stage{From: r.Users, To: r.Users, For: r.For})
	}
	env := clock{booted: time.Now()}
	var tally load.Tally
	run := func() error {
		engine, err := http.New(http.Config{})
		if err != nil {
			return err
		}
		return engine.Run(context.Background(), env, a, &tally)
	}
	if r.URL == "" {
		a.Target.URL = "http://127.0.0.1/" // nothing is sent
		run = func() error {
			return arrivals.Run(context.Background(), env, a, &tally, func(arrival arrivals.Arrival) {
				now := env.Now()
				tally.Done(load.Sample{Planned: arrival.Planned, Sent: now, End: now, Status: 200})
			}, func() {})
		}
	}
	var sum stats.Tally
	sample := func() (heap, memory uint64) {
		tally.Drain(&sum)
		if r.Users == 0 {
			return 0, 0 // the collection would delay requests
		}
		heap = math.MaxUint64
		for range 5 { // take the minimum: memory that is allocated during a collection counts as live
			var m runtime.MemStats
			runtime.GC()
			runtime.ReadMemStats(&m)
			heap, memory = min(heap, m.HeapAlloc), m.HeapInuse+m.StackInuse
		}
		return heap, memory
	}
	_, before := sample()
	began := processorTime()
	ended := make(chan error, 1)
	go func() { ended <- run() }()
	time.Sleep(r.For / 4)
	quarter, _ := sample()
	result.AfterQuarter = sum.Counts.Sent()
	time.Sleep(r.For * 5 / 8)
	end, after := sample()
	result.Last = sum.Counts.Sent()
	err = <-ended
	tally.Drain(&sum)
	result.Planned, result.Sent = sum.Counts.Planned(), sum.Counts.OK
	result.Delay50, result.Delay99 = sum.Measures.SendLag.Quantile(0.5), sum.Measures.SendLag.Quantile(0.99)
	result.CPU = (processorTime() - began) / time.Duration(max(1, result.Sent))
	result.Memory, result.Growth = after-min(after, before), int64(end)-int64(quarter)
	return result, err
}
