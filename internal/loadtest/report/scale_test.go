package report

import (
	"math"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func labels(ticks []tick) (out []string) {
	for _, t := range ticks {
		out = append(out, t.Label)
	}
	return out
}

func TestAxesHaveRoundLabels(t *testing.T) {
	for _, c := range []struct {
		name   string
		values []float64
		unit   unit
		want   []string
	}{
		{"rate", []float64{0, 497}, perSecond(), []string{"0", "200", "400", "600"}},
		{"high rate", []float64{98_000}, perSecond(), []string{"0", "20,000", "40,000", "60,000", "80,000", "100,000"}},
		{"nothing", []float64{0, 0}, perSecond(), []string{"0", "0.2", "0.4", "0.6", "0.8", "1"}},
		{"similar times", []float64{3, 9}, milliseconds(), []string{"0ms", "2ms", "4ms", "6ms", "8ms", "10ms"}},
		{"very different times", []float64{3, 2500}, milliseconds(), []string{"10ms", "100ms", "1s"}},
	} {
		ch := chart{Lines: []line{{values: c.values}}}
		ch.draw(float64(len(c.values)), c.unit)
		require.Equal(t, c.want, labels(ch.Y), c.name)
	}
	require.Equal(t, []string{"0s", "2s", "4s", "6s", "8s", "10s"}, labels(timeTicks(10*time.Second)))
	require.Equal(t, []string{"0s", "20m", "40m", "1h", "1h20m", "1h40m"}, labels(timeTicks(110*time.Minute)))
	require.LessOrEqual(t, len(timeTicks(1000*24*time.Hour)), 8)
}

func TestLinesAreInterruptedWhereNothingWasMeasured(t *testing.T) {
	path, _ := paths([]float64{0, 5, math.NaN(), 10}, 4, scale{high: 10})
	require.Equal(t, "M125.0 100.0L375.0 50.0M875.0 0.0h0", path)
}

func TestNumbersAreShort(t *testing.T) {
	for v, want := range map[float64]string{0: "0", 0.05: "0.05", 12.34: "12.3", 1234: "1,234", 12_345_678: "12.35M"} {
		require.Equal(t, want, number(v))
	}
	require.Equal(t, "< 0.01 %", share(1, 1_000_000))
	require.Equal(t, "> 99.99 %", share(999_999, 1_000_000))
	require.Equal(t, "1.5 %", share(15, 1000))
	require.Equal(t, "2.96 %", share(29, 980))
	require.Equal(t, "1m30s", shortTime(90*time.Second))
	require.Equal(t, "1h", shortTime(time.Hour))
	require.Equal(t, "10m", shortTime(10*time.Minute))
}
