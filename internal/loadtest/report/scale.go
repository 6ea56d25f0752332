package report

import (
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/loadtest/outcome"
)

// scale maps values to positions along an axis of a chart, from 0 to 100.
type scale struct {
	low, high   float64
	logarithmic bool
}

// tick is a labelled line of a chart.
type tick struct {
	At    float64 // percent
	Label string
}

// newScale returns a linear scale from 0 to the highest value, or a logarithmic one around all positive values.
func newScale(values []float64, logarithmic bool) scale {
	low, high := math.Inf(1), 0.0
	for _, v := range values {
		high = max(high, v)
		if v > 0 {
			low = min(low, v)
		}
	}
	switch {
	case high == 0:
		return scale{high: 1}
	case logarithmic:
		low, high = roundDown(low), roundUp(high)
		if low == high {
			low = roundDown(high * 0.99)
		}
		return scale{low, high, true}
	}
	step := roundUp(high / 4)
	return scale{high: math.Ceil(high/step-1e-9) * step}
}

// at returns the position of a value on the axis.
func (s scale) at(v float64) float64 {
	if s.logarithmic {
		v = 100 * (math.Log(max(v, s.low)) - math.Log(s.low)) / (math.Log(s.high) - math.Log(s.low))
	} else {
		v = 100 * v / s.high
	}
	return min(max(v, 0), 100)
}

// ticks returns three to six lines at round values.
func (s scale) ticks(label func(float64) string) (out []tick) {
	add := func(v float64) { out = append(out, tick{s.at(v), label(v)}) }
	if !s.logarithmic {
		step := roundUp(s.high / 5 * 0.999)
		for i := 0; float64(i)*step <= s.high*1.001; i++ {
			add(float64(i) * step)
		}
		return out
	}
	decades := math.Log10(s.high / s.low)
	for exponent := math.Floor(math.Log10(s.low)); exponent <= math.Ceil(math.Log10(s.high)); exponent++ {
		for _, digit := range []float64{1, 2, 5} {
			v := digit * math.Pow(10, exponent)
			if (decades <= 2 || digit == 1) && v >= s.low*0.999 && v <= s.high*1.001 {
				add(v)
			}
		}
	}
	return out
}

// roundUp returns the lowest of 1, 2, 5, 10, 20, ... that is not below v.
func roundUp(v float64) float64 {
	power := math.Pow(10, math.Floor(math.Log10(v)))
	for _, digit := range []float64{1, 2, 5} {
		if digit*power >= v*(1-1e-9) {
			return digit * power
		}
	}
	return 10 * power
}

// roundDown returns the highest of 1, 2, 5, 10, 20, ... that is not above v.
func roundDown(v float64) float64 {
	power := math.Pow(10, math.Floor(math.Log10(v)))
	for _, digit := range []float64{5, 2} {
		if digit*power <= v*(1+1e-9) {
			return digit * power
		}
	}
	return power
}

// timeTicks returns four to eight lines at round times, over the given length.
func timeTicks(length time.Duration) (out []tick) {
	steps := []time.Duration{
		100 * time.Millisecond, 200 * time.Millisecond, 500 * time.Millisecond, time.Second, 2 * time.Second,
		5 * time.Second, 10 * time.Second, 20 * time.Second, 30 * time.Second, time.Minute, 2 * time.Minute,
		5 * time.Minute, 10 * time.Minute, 20 * time.Minute, 30 * time.Minute, time.Hour, 2 * time.Hour,
		4 * time.Hour, 12 * time.Hour,
	}
	step := 24 * time.Hour * max(1, length/(6*24*time.Hour))
	for _, s := range steps {
		if length <= 6*s {
			step = s
			break
		}
	}
	for at := time.Duration(0); at <= length && length > 0; at += step {
		out = append(out, tick{100 * float64(at) / float64(length), shortTime(at)})
	}
	return out
}

// shortTime returns a time since the start without the units that are zero: 90s is 1m30s, 1h0m0s is 1h.
func shortTime(d time.Duration) string {
	text := d.String()
	if strings.HasSuffix(text, "m0s") {
		text = strings.TrimSuffix(text, "0s")
	}
	if strings.HasSuffix(text, "h0m") {
		text = strings.TrimSuffix(text, "0m")
	}
	return text
}

// number formats a count or a rate briefly: 12.5, 1,234, 12.5M.
func number(v float64) string {
	switch {
	case v >= 1e9:
		return strconv.FormatFloat(v/1e9, 'g', 4, 64) + "G"
	case v >= 1e7:
		return strconv.FormatFloat(v/1e6, 'g', 4, 64) + "M"
	case v >= 100:
		return withCommas(uint64(math.Round(v)))
	}
	return strconv.FormatFloat(v, 'g', 3, 64)
}

// withCommas returns a count with commas between thousands.
func withCommas(n uint64) string {
	text := strconv.FormatUint(n, 10)
	for i := len(text) - 3; i > 0; i -= 3 {
		text = text[:i] + "," + text[i:]
	}
	return text
}

// duration returns a number of milliseconds with two or three digits.
func duration(ms float64) string { return outcome.Milliseconds(&ms) }

// orDash returns a number of milliseconds as a duration, or a dash if nothing was measured.
func orDash(ms *float64) string {
	if ms == nil {
		return "–"
	}
	return duration(*ms)
}

// shortDuration returns a round number of milliseconds, for an axis: 2ms, 1s.
func shortDuration(ms float64) string {
	if ms >= 1000 {
		return strconv.FormatFloat(ms/1000, 'g', 4, 64) + "s"
	}
	return strconv.FormatFloat(ms, 'g', 4, 64) + "ms"
}
