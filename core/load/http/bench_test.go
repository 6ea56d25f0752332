package http

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/load/arrivals"
	"github.com/windtunnel/windtunnel/core/stats"
)

// BenchmarkPacing reports how far a second of load lags behind its plan, and how much of it was sent, if sending
// takes no time.
func BenchmarkPacing(b *testing.B) {
	for _, rate := range []uint64{10_000, 30_000, 100_000} {
		b.Run(fmt.Sprintf("%dk", rate/1000), func(b *testing.B) {
			var sum stats.Tally
			for b.Loop() {
				var tally load.Tally
				m := newRealTimeHost()
				a := assignment("http://target/", rate, time.Second)
				require.NoError(b, arrivals.Run(b.Context(), m, a, &tally, func(arrival arrivals.Arrival) {
					now := m.Now()
					tally.Done(load.Sample{Planned: arrival.Planned, Sent: now, End: m.Now(), Status: 200})
				}, func() {}))
				tally.Drain(&sum)
			}
			for q, name := range map[float64]string{0.5: "lag-p50-ms", 0.99: "lag-p99-ms", 1: "lag-max-ms"} {
				b.ReportMetric(float64(sum.Measures.SendLag.Quantile(q).Microseconds())/1000, name)
			}
			b.ReportMetric(float64(sum.Counts.Sent())/float64(b.N), "sent/s")
			b.ReportMetric(0, "ns/op")
		})
	}
}

const senders = 64 // as in the published figures of other load generators

// BenchmarkRate compares requests per second with a plain loop around an http.Client, with 64 connections each,
// against a server in this process.
func BenchmarkRate(b *testing.B) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, "hello")
	}))
	defer server.Close()
	b.Run("plain", func(b *testing.B) {
		connections := &http.Transport{MaxIdleConnsPerHost: senders}
		defer connections.CloseIdleConnections()
		client := &http.Client{Transport: connections}
		loop(b, func() func(arrivals.Arrival) {
			return func(arrivals.Arrival) {
				answer, err := client.Get(server.URL)
				if err != nil {
					b.Error(err)
					return
				}
				_, _ = io.Copy(io.Discard, answer.Body)
				answer.Body.Close()
			}
		})
	})
	b.Run("engine", func(b *testing.B) {
		a := assignment(server.URL, 1, time.Second)
		r, err := NewRequest(a.Target)
		require.NoError(b, err)
		ctx, abandon := context.WithCancel(b.Context())
		defer abandon()
		c, err := NewClient(ctx, newRealTimeHost(), Config{})
		require.NoError(b, err)
		defer c.Close()
		var tally load.Tally
		s := sender{client: c, request: r, to: &tally, requests: &tally, exchangesTo: &tally}
		loop(b, func() func(arrivals.Arrival) { return s.send })
		var all stats.Tally
		tally.Drain(&all)
		require.Zero(b, all.Counts.Failed+all.Counts.Unknown)
	})
}

// loop sends b.N requests in all, each sender as fast as it can. Each sender calls newSend once.
func loop(b *testing.B, newSend func() func(arrivals.Arrival)) {
	var left atomic.Int64
	left.Store(int64(b.N))
	b.ReportAllocs()
	b.ResetTimer()
	var all sync.WaitGroup
	for range senders {
		all.Go(func() {
			send := newSend()
			for left.Add(-1) >= 0 {
				send(arrivals.Arrival{})
			}
		})
	}
	all.Wait()
}
