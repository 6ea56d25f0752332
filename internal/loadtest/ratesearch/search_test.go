package ratesearch

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// config returns the settings of a search.
func config() Config {
	return Config{Start: 10, Lowest: 1, Highest: 1e6, For: 110 * time.Second, Allowed: 0.01}
}

// search runs a search for the highest sustainable rate to its end, against the simulated target q, and checks that it
// stays within the bounds of c.
func search(t *testing.T, c Config, q queue, seed uint64) (Decision, []Step) {
	t.Helper()
	random := rand.New(rand.NewPCG(seed, 1))
	var steps []Step
	for {
		d := Plan(c, steps)
		if d.State != Searching {
			require.LessOrEqual(t, len(steps), 50)
			require.Less(t, spent(steps), c.For+c.For/5, "the last step may have to wait for responses")
			require.LessOrEqual(t, d.Low, d.Estimate.Rate)
			require.GreaterOrEqual(t, d.High, d.Estimate.Rate)
			return d, steps
		}
		require.LessOrEqual(t, d.Rate, c.Highest)
		require.GreaterOrEqual(t, d.Rate, c.Lowest)
		require.Greater(t, d.Length, d.WarmUp)
		for i, s := range steps {
			holdsAsMuch := func(other Step) bool { return other.Holds() && other.Rate >= s.Rate }
			// Late marks a step that has failed because the load generator sent too late.
			if !s.Holds() && !s.Late && !slices.ContainsFunc(steps, holdsAsMuch) {
				require.LessOrEqual(t, d.Rate, s.Rate, "beyond step %d, which has failed", i)
			}
		}
		steps = append(steps, q.run(d, random))
	}
}

func TestNoRateHoldsIfSomeRequestsFailAtAnyRate(t *testing.T) {
	c, none := config(), 0
	c.Start, c.For = 5, time.Minute
	for seed := range uint64(100) {
		d, _ := search(t, c, queue{servers: 10, service: time.Millisecond, limit: time.Second, errors: 0.05}, seed)
		if d.State == NoneHolds {
			none++
		}
	}
	require.Greater(t, none, 85, "only a few searches may pass a step by chance")
}

// With a fixed service time, a queue sustains the full capacity of its servers. With random arrivals and service times,
// the p99 reaches its limit at a lower rate, and takes many requests to measure. The interval must reflect that
// uncertainty.
func TestTheHighestRateOfAQueueIsFound(t *testing.T) {
	seeds := need.Of(5, 150) // 5 in a quick test run, otherwise 150
	const ms = time.Millisecond
	for _, c := range []struct {
		name         string
		queue        queue
		near, inside float64 // minimum fractions of searches within 5 % of the true rate, and with it in their interval
	}{
		{"4 servers, 20 ms", queue{servers: 4, service: 20 * ms, limit: 200 * ms}, 1, 1},
		{"4 servers, 20 ms, and a high limit", queue{servers: 4, service: 20 * ms, limit: time.Second}, 1, 0.95},
		{"10 servers, 50 ms", queue{servers: 10, service: 50 * ms, limit: 200 * ms}, 1, 1},
		{"1 server, 2 ms", queue{servers: 1, service: 2 * ms, limit: 50 * ms}, 1, 1},
		{"M/M/16", queue{
			servers: 16, service: 10 * ms, limit: 200 * ms, randomArrivals: true, randomService: true,
		}, 0.95, 0.95},
		{"M/D/16", queue{servers: 16, service: 10 * ms, limit: 200 * ms, randomArrivals: true}, 0.95, 0.95},
		{"M/M/4", queue{
			servers: 4, service: 20 * ms, limit: 200 * ms, randomArrivals: true, randomService: true,
		}, 0.3, 0.8},
	} {
		truth, near, inside := c.queue.highest(), 0, 0
		for seed := range seeds {
			bounds := config()
			bounds.Start += float64(seed) // so that searches differ where nothing is random
			d, _ := search(t, bounds, c.queue, uint64(seed))
			if d.State == Unconfirmed { // the final, longer step that confirms the rate may fail by chance
				continue
			}
			require.Equal(t, Found, d.State, "%s, seed %d", c.name, seed)
			if math.Abs(d.Estimate.Rate/truth-1) <= 0.05 {
				near++
			}
			if d.Low <= truth && truth <= d.High {
				inside++
			}
		}
		t.Logf("%s: %d of %d within 5 %% of %.4g/s, %d intervals contain it", c.name, near, seeds, truth, inside)
		require.GreaterOrEqual(t, float64(near), c.near*float64(seeds), c.name)
		require.GreaterOrEqual(t, float64(inside), c.inside*float64(seeds), c.name)
	}
}

func TestASearchEndsAtTheHighestRateIfAllRatesHold(t *testing.T) {
	fast := queue{servers: 1, service: time.Microsecond, limit: time.Second}
	c := config()
	c.Highest = 1000
	d, steps := search(t, c, fast, 1)
	require.Equal(t, AllHold, d.State)
	require.Equal(t, 1000.0, d.Estimate.Rate)
	require.True(t, math.IsInf(d.High, 1))
	require.Len(t, steps, 9, "10, 20, ... 640, 1000, and 1000 for longer")
}

func TestNoRateHoldsIfTheTargetIsTooSlow(t *testing.T) {
	slow := queue{servers: 100, service: time.Millisecond, limit: 200 * time.Millisecond, slow: time.Second}
	d, steps := search(t, config(), slow, 1)
	require.Equal(t, NoneHolds, d.State)
	require.Equal(t, Estimate{High: 1}, d.Estimate, "not even 1/s")
	require.Less(t, len(steps), 8)
}

func TestASearchGoesDownFromARateThatIsTooHigh(t *testing.T) {
	c := config()
	c.Start = 100
	d, _ := search(t, c, queue{servers: 1, service: 50 * time.Millisecond, limit: 300 * time.Millisecond}, 1)
	require.Equal(t, Found, d.State)
	require.InEpsilon(t, 20, d.Estimate.Rate, 0.05)
}

func TestSearchReportsASaturatedLoadGenerator(t *testing.T) {
	fast := queue{servers: 1, service: 10 * time.Microsecond, limit: 200 * time.Millisecond, maxSendRate: 3000}
	d, _ := search(t, config(), fast, 1)
	require.Equal(t, GeneratorLimited, d.State)
	require.InEpsilon(t, 3000, d.Estimate.Rate, 0.25)
	require.True(t, math.IsInf(d.High, 1), "the target may sustain a higher rate")
}

// A pause of the load generator's machine makes a step fail at a low rate. That must not end the search there.
func TestOneDisturbedStepDecidesNothing(t *testing.T) {
	q := queue{servers: 4, service: 20 * time.Millisecond, limit: 200 * time.Millisecond}
	for disturbed := range 12 {
		random := rand.New(rand.NewPCG(1, 1))
		var steps []Step
		d := Plan(config(), steps)
		for ; d.State == Searching; d = Plan(config(), steps) {
			s := q.run(d, random)
			if len(steps) == disturbed {
				s.Bad = s.Requests / 4
			}
			steps = append(steps, s)
		}
		require.InEpsilon(t, q.capacity(), d.Estimate.Rate, 0.1, "step %d", disturbed)
	}
}

func TestALateConfirmationDoesNotBlameTheTarget(t *testing.T) {
	q, random := queue{servers: 4, service: 20 * time.Millisecond, limit: time.Second}, rand.New(rand.NewPCG(1, 1))
	var steps []Step
	d := Plan(config(), steps)
	for ; d.State == Searching; d = Plan(config(), steps) {
		s := q.run(d, random)
		s.Late = s.Confirms
		steps = append(steps, s)
	}
	require.Equal(t, Decision{State: Unconfirmed, Estimate: Estimate{High: math.Inf(1)}}, d)
}

// The target accepts 20 requests a second, plus a limited burst. It refuses the other requests at once.
func TestABurstIsNotMistakenForASustainableRate(t *testing.T) {
	for _, burst := range []float64{10, 100, 300, 1000} {
		c, tokens := config(), burst
		c.Start = 5
		var steps []Step
		d := Plan(c, steps)
		for ; d.State == Searching; d = Plan(c, steps) {
			s := Step{Rate: d.Rate, Took: d.Length, Answered: d.Rate, Confirms: d.Confirms}
			s.Requests, s.Allowed = d.Rate*d.Length.Seconds(), max(d.Rate*d.Length.Seconds()/100, 0.5)
			tokens += 20*d.Length.Seconds() - s.Requests
			s.Bad, tokens = max(0, -tokens), min(max(0, tokens), burst)
			steps = append(steps, s)
		}
		t.Logf("burst %v: state %d, %+v", burst, d.State, d.Estimate)
		require.LessOrEqual(t, d.Low, 21.0, "burst %v", burst)
		require.Equal(t, d.State == Unconfirmed, d.Estimate.Rate == 0)
		require.LessOrEqual(t, spent(steps), c.For)
	}
}

func TestOnlySteadilyGrowingResponseTimesCountAsOverload(t *testing.T) {
	grows := func(means ...time.Duration) bool {
		for i := range means {
			means[i] *= time.Millisecond
		}
		return Grows(means, time.Second/4, 200*time.Millisecond)
	}
	require.True(t, grows(20, 23, 25, 28, 30, 33, 35), "a growth of 10 ms a second soon exceeds the limit")
	require.False(t, grows(20, 20, 21, 20, 21, 20, 20), "steady")
	require.False(t, grows(20, 60, 25, 80, 30, 20, 35), "noise")
	require.False(t, grows(20, 21), "too short")
}

func TestEachStepAllowsForTheLengthOfAnIteration(t *testing.T) {
	plain, c := config(), config()
	c.Journey = 40 * time.Second
	c.For += c.Waiting() // the time that the search spends on waiting for iterations to finish
	require.Equal(t, Plan(plain, nil).WarmUp+c.Journey, Plan(c, nil).WarmUp)
	require.Equal(t, Plan(plain, nil).Length+c.Journey, Plan(c, nil).Length)

	q, random := queue{servers: 4, service: 20 * time.Millisecond, limit: time.Second}, rand.New(rand.NewPCG(1, 1))
	var steps []Step
	d := Plan(c, nil)
	for ; d.State == Searching; d = Plan(c, steps) {
		require.Greater(t, d.WarmUp, c.Journey)
		d.Length, d.WarmUp = d.Length-c.Journey, d.WarmUp-c.Journey
		step := q.run(d, random)
		step.Took += 2 * c.Journey
		steps = append(steps, step)
	}
	require.Equal(t, Found, d.State)
	require.InEpsilon(t, q.highest(), d.Estimate.Rate, 0.05)
	require.LessOrEqual(t, spent(steps), c.For)
}
