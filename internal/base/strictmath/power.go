package strictmath

import "math"

// Exp returns e^x for a finite x, with a relative error below 1e-12.
func Exp(x float64) float64 {
	// e^x is 2^k * e^-(k*ln 2 - x), and expNeg(y) is e^-y. The conversion to float64 prevents a fused multiply-add,
	// whose rounding would differ between CPUs.
	k := math.Ceil(x / math.Ln2)
	return math.Ldexp(expNeg(float64(k*math.Ln2)-x), int(k))
}
