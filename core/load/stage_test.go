package load_test

import (
	"math/big"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/wire"
)

// stagedPlans generates plans with stages and up to about a thousand arrivals.
func stagedPlans() *rapid.Generator[load.Plan] {
	return rapid.Custom(func(t *rapid.T) load.Plan {
		per := rapid.SampledFrom([]time.Duration{time.Millisecond, time.Second, 7 * time.Second, 24 * time.Hour}).
			Draw(t, "per")
		maxCount := uint64(per) / 100 // 10,000,000 a second
		count := rapid.OneOf(rapid.Uint64Range(0, 20), rapid.Uint64Range(0, maxCount), rapid.Just(maxCount))
		var stages []load.Stage
		for range rapid.IntRange(1, 5).Draw(t, "stages") {
			s := load.Stage{From: min(count.Draw(t, "from"), maxCount), To: min(count.Draw(t, "to"), maxCount)}
			longest := min(uint64(load.MaxDuration)/5, 1+uint64(per)/max(s.From, s.To, 1)*200)
			s.For = time.Duration(rapid.Uint64Range(1, longest).Draw(t, "for"))
			stages = append(stages, s)
		}
		stages[0].To = max(stages[0].To, 1)
		return load.WithStages(per, stages...)
	})
}

// loadBefore is the load of a plan with stages before an elapsed time, in arrivals: the area under the rate.
func loadBefore(p load.Plan, elapsed time.Duration) *big.Rat {
	sum := new(big.Rat)
	for _, s := range p.Stages {
		t := min(elapsed, s.For)
		from, to := new(big.Rat).SetInt64(int64(s.From)), new(big.Rat).SetInt64(int64(s.To))
		now := new(big.Rat).Sub(to, from) // the rate at t
		now.Mul(now, big.NewRat(int64(t), int64(s.For))).Add(now, from)
		area := now.Add(now, from)
		sum.Add(sum, area.Mul(area, big.NewRat(int64(t), 2*int64(p.Rate.Per))))
		elapsed -= t
		if elapsed == 0 {
			break
		}
	}
	return sum
}

func TestArrivalsOfStagesFollowTheAreaUnderTheRate(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		p := stagedPlans().Draw(t, "plan")
		require.NoError(t, p.Validate())
		elapsed := time.Duration(rapid.Int64Range(0, int64(p.Duration)).Draw(t, "elapsed"))
		area := loadBefore(p, elapsed)
		want := new(big.Int).Add(area.Num(), area.Denom()) // rounded up
		want.Sub(want, big.NewInt(1)).Div(want, area.Denom())
		require.Equal(t, want.Uint64(), p.Before(elapsed))
		if n := p.Arrivals(); n > 0 {
			i := rapid.Uint64Range(0, n-1).Draw(t, "i")
			planned, number := p.At(i), new(big.Rat).SetInt64(int64(i))
			require.Less(t, planned, p.Duration)
			require.LessOrEqual(t, loadBefore(p, planned).Cmp(number), 0, "no arrival comes early")
			require.Positive(t, loadBefore(p, planned+1).Cmp(number), "or late")
		}
	})
}

func TestStagesArriveWhenExpected(t *testing.T) {
	second := time.Second
	for name, c := range map[string]struct {
		stages []load.Stage
		want   []time.Duration // in milliseconds
	}{
		"ramp up":   {[]load.Stage{{0, 4, 2 * second}}, []time.Duration{0, 1000, 1414, 1732}},
		"ramp down": {[]load.Stage{{4, 0, 2 * second}}, []time.Duration{0, 268, 586, 1000}},
		"a pause delays the next arrival to its end": {
			[]load.Stage{{2, 2, second}, {0, 0, second}, {2, 2, second}}, []time.Duration{0, 500, 2000, 2500},
		},
		"half an arrival is carried over to the next stage": {
			[]load.Stage{{1, 1, second / 2}, {2, 2, second}}, []time.Duration{0, 750, 1250},
		},
	} {
		t.Run(name, func(t *testing.T) {
			var got []time.Duration
			for _, at := range arrivalTimes(load.WithStages(second, c.stages...)) {
				got = append(got, at.Round(time.Millisecond)/time.Millisecond)
			}
			require.Equal(t, c.want, got)
		})
	}
}

func TestStagesOfOneRateAreAConstantRate(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		p := smallPlans().Draw(t, "plan")
		first := time.Duration(rapid.Int64Range(0, int64(p.Duration)-1).Draw(t, "first"))
		stages := []load.Stage{{p.Rate.Count, p.Rate.Count, p.Duration - first}}
		if first > 0 {
			stages = append(stages, load.Stage{From: p.Rate.Count, To: p.Rate.Count, For: first})
		}
		require.Equal(t, arrivalTimes(p), arrivalTimes(load.WithStages(p.Rate.Per, stages...)))
	})
}

func TestLongestAndFastestStagesAreExact(t *testing.T) {
	maxCount := uint64(24*time.Hour) / 100
	p := load.WithStages(24*time.Hour, load.Stage{0, maxCount, load.MaxDuration / 2},
		load.Stage{maxCount, 0, load.MaxDuration / 2})
	require.NoError(t, p.Validate())
	require.EqualValues(t, 12_960_000_000_000, p.Arrivals())
	for i := uint64(0); i < p.Arrivals(); i += p.Arrivals() / 999 {
		require.Greater(t, p.Due(p.At(i)), i)
		require.LessOrEqual(t, p.Before(p.At(i)), i)
	}
	require.Less(t, p.At(p.Arrivals()-1), p.Duration)
}

func TestStagesOutOfBoundsNameTheirField(t *testing.T) {
	good := func() load.Plan { return load.WithStages(time.Second, load.Stage{From: 1, To: 2, For: time.Second}) }
	for _, c := range []struct {
		field string
		spoil func(*load.Plan)
	}{
		{"stages", func(p *load.Plan) { p.Stages = make([]load.Stage, load.MaxStages+1) }},
		{"stages", func(p *load.Plan) { p.Stages[0].From, p.Stages[0].To = 0, 0 }},
		{"stages[0]", func(p *load.Plan) { p.Stages[0].For = 0 }},
		{"stages[0]", func(p *load.Plan) { p.Stages[0].For = load.MaxDuration + 1 }},
		{"stages[0]", func(p *load.Plan) { p.Stages[0].To = load.MaxRate + 1 }},
		{"rate.count", func(p *load.Plan) { p.Rate.Count = 1 }},
		{"rate.per", func(p *load.Plan) { p.Rate.Per = 0 }},
		{"duration", func(p *load.Plan) { p.Duration++ }},
		{"duration", func(p *load.Plan) {
			*p = load.WithStages(time.Second, load.Stage{1, 1, load.MaxDuration}, load.Stage{1, 1, 1})
		}},
	} {
		p := good()
		require.NoError(t, p.Validate())
		c.spoil(&p)
		var field *load.FieldError
		require.ErrorAs(t, p.Validate(), &field)
		require.Equal(t, c.field, field.Field)
	}
}

// anyPlans generates plans of every kind.
func anyPlans() *rapid.Generator[load.Plan] {
	return rapid.Custom(func(t *rapid.T) load.Plan {
		p := rapid.OneOf(smallPlans(), stagedPlans()).Draw(t, "plan")
		p.Seed = rapid.OneOf(rapid.Just(uint64(0)), rapid.Uint64()).Draw(t, "seed")
		return p
	})
}

// The union of the parts is the plan, and each part knows its position at any time. A worker needs that position to
// resume the part of another worker.
func TestEveryKindOfPlanCanBeSplitAndResumed(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		p := anyPlans().Draw(t, "plan")
		elapsed := time.Duration(rapid.Int64Range(0, int64(p.Duration)).Draw(t, "elapsed"))
		parts, err := p.Split(weights().Draw(t, "weights"))
		require.NoError(t, err)
		union := []time.Duration{}
		for _, part := range parts {
			all := arrivalTimes(part)
			require.True(t, slices.IsSorted(all))
			for i, at := range all {
				require.Equal(t, at, p.At(part.Number(uint64(i))))
			}
			before, _ := slices.BinarySearch(all, elapsed)
			require.EqualValues(t, before, part.Before(elapsed))
			require.EqualValues(t, len(all)-before, part.Rest(elapsed))
			union = append(union, all...)
		}
		slices.Sort(union)
		require.Equal(t, arrivalTimes(p), union)

		var sent load.Plan
		require.NoError(t, wire.Unmarshal(wire.Marshal(&parts[0]), &sent))
		require.Equal(t, parts[0], sent)
	})
}

// A pacer caches what it has computed. Its results must equal the plan's results, in any order of calls.
func TestPacerAgreesWithItsPlan(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		p := anyPlans().Draw(t, "plan")
		pacer, taken := load.NewPacer(p, 0), uint64(0)
		for now := time.Duration(0); !pacer.Finished(); {
			require.EqualValues(t, p.At(taken), pacer.At())
			now = max(now, p.At(taken)+time.Duration(rapid.Int64Range(-5, int64(p.Duration/4)).Draw(t, "late")))
			due := pacer.Due(core.Instant(now))
			require.Equal(t, max(p.Due(now), taken)-taken, due)
			for range due {
				require.EqualValues(t, p.At(taken), pacer.Take())
				taken++
			}
		}
		require.Equal(t, p.Arrivals(), taken)
	})
}
