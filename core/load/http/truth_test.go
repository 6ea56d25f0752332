package http

import (
	"bufio"
	"context"
	"io"
	"math"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/load/arrivals"
	"github.com/windtunnel/windtunnel/core/stats"
)

// knownTarget responds to each request after a random time, and records these times. Its connections are pipes, so that
// it works in virtual time.
type knownTarget struct {
	draw  func(now time.Duration) time.Duration // now is the time since the start
	began time.Time
	mu    sync.Mutex
	took  []time.Duration
}

func (k *knownTarget) dial(context.Context, string, string) (net.Conn, error) {
	near, far := net.Pipe()
	go func() {
		defer far.Close()
		for requests := bufio.NewReader(far); readRequest(requests) != nil; {
			k.mu.Lock()
			takes := k.draw(time.Since(k.began))
			k.took = append(k.took, takes)
			k.mu.Unlock()
			time.Sleep(takes)
			_, _ = io.WriteString(far, okAnswer)
		}
	}()
	return near, nil
}

// measure sends a plan's requests on time, and returns what was measured.
func (k *knownTarget) measure(t *testing.T, plan load.Plan) (measured stats.Tally) {
	k.began = time.Now()
	m := newRealTimeHost()
	a := load.Assignment{Plan: plan, Target: assignment("http://127.0.0.1/", 1, time.Second).Target}
	request, err := NewRequest(a.Target)
	require.NoError(t, err)
	client := newClient(t.Context(), m, Config{MaxAnswer: 1 << 20, MaxIdle: 10_000}, k.dial)
	defer client.Close()
	var tally load.Tally
	s := sender{client: client, request: request, to: &tally}
	var all sync.WaitGroup
	for pacer := a.Pacer(); !pacer.Finished(); {
		time.Sleep(pacer.Wait(m.Now()))
		planned := pacer.Take()
		all.Go(func() { s.send(arrivals.Arrival{Planned: planned}) })
	}
	all.Wait()
	tally.Drain(&measured)
	return measured
}

// The quantiles of a run match the exact quantiles of the target's recorded response times, within the stated error.
func TestQuantilesMatchTheTargetsResponseTimes(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for name, draw := range map[string]func(now time.Duration) time.Duration{
		"constant": func(time.Duration) time.Duration { return 20 * time.Millisecond },
		"exponential": func(time.Duration) time.Duration {
			return time.Duration(random.ExpFloat64() * float64(50*time.Millisecond))
		},
		"bimodal": func(time.Duration) time.Duration {
			if random.IntN(10) == 0 {
				return 800*time.Millisecond + time.Duration(random.IntN(1e8))
			}
			return 2*time.Millisecond + time.Duration(random.IntN(1e6))
		},
		"stall of a second": func(now time.Duration) time.Duration {
			if now >= 4*time.Second && now < 5*time.Second {
				return 5*time.Second - now
			}
			return 3 * time.Millisecond
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				k := &knownTarget{draw: draw}
				measured := k.measure(t, load.Plan{Rate: load.PerSecond(500), Duration: 10 * time.Second})
				require.EqualValues(t, 5000, measured.Counts.OK)
				require.Len(t, k.took, 5000)
				slices.Sort(k.took)
				for _, q := range []float64{0, 0.1, 0.5, 0.9, 0.95, 0.99, 0.999, 1} {
					exact := k.took[max(0, int(math.Ceil(q*5000))-1)]
					got := measured.Measures.Latency.Quantile(q)
					require.InEpsilon(t, exact, got, stats.RelativeError, "quantile %v", q)
				}
				require.Zero(t, measured.Measures.SendLag.Quantile(1), "in virtual time the generator is never late")
			})
		})
	}
}
