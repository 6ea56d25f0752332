package stats

import (
	"math"
	"time"

	"github.com/windtunnel/windtunnel/internal/base/strictmath"
)

// This file maps durations to the bins of a Sketch by the cubically interpolated mapping of Datadog's sketches-go
// (Apache-2.0). Nodes exchange the numbers of bins, so the mapping must not change: a test compares it with the
// library. The library is not imported, because it links the runtime of protobuf into every simulation.

// The coefficients of the cubic polynomial that approximates log2(1+s) for s from 0 to 1.
const (
	cubic     = 6.0 / 35
	quadratic = -3.0 / 5
	linear    = 10.0 / 7
)

// binsPerOctave is the number of bins from a duration to twice that duration: 0.7/ln((1+e)/(1-e)) for the RelativeError
// e, as the library rounds it on amd64. With 0.7 in place of ln 2, it corrects the approximation's error.
const binsPerOctave = 34.9988333022205

// binOf returns the bin of a positive duration.
func binOf(d time.Duration) int {
	fraction, exponent := math.Frexp(float64(d))
	s := 2*fraction - 1
	log2 := float64((float64((float64(cubic*s)+quadratic)*s)+linear)*s) + float64(exponent-1)
	return int(log2 * binsPerOctave)
}

// valueOf returns the nanoseconds that represent a bin: they are within RelativeError of each of its durations.
func valueOf(bin int) float64 {
	log2 := float64(bin) / binsPerOctave
	exponent := math.Floor(log2)
	// Cardano's formula solves the polynomial for the lower bound of the bin.
	d0 := quadratic*quadratic - 3*cubic*linear
	d1 := 2*quadratic*quadratic*quadratic - 9*cubic*quadratic*linear - float64(27*cubic*cubic*(log2-exponent))
	p := strictmath.Cbrt((d1 - math.Sqrt(float64(d1*d1)-float64(4*d0*d0*d0))) / 2)
	lower := math.Ldexp(-(quadratic+p+d0/p)/(3*cubic)+1, int(exponent))
	return float64(lower * (1 + RelativeError))
}
