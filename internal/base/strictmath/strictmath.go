// Package strictmath has the mathematical functions on which a run may depend: each returns the same bits on every
// processor.
//
// Package math does not. On arm64, and with GOAMD64=v3, the compiler fuses x*y+z into one operation with one rounding.
// An explicit conversion, as in float64(x*y)+z, forbids that.
//
// Recorded runs depend on the results of package math on amd64. So these functions use the same methods, which are from
// Sun's FDLIBM and from Cephes, and the order of their operations must not change.
//
// Not promised: results for infinite, subnormal or NaN arguments.
package strictmath

import (
	"math"
)

// polynomial evaluates a polynomial by Horner's method. The highest coefficient comes first.
func polynomial(x float64, coefficients ...float64) float64 {
	sum := 0.0
	for _, c := range coefficients {
		sum = float64(sum*x) + c
	}
	return sum
}

// Log returns the natural logarithm of a positive number.
func Log(x float64) float64 {
	const ln2High, ln2Low = 0x1.62e42feep-1, 0x1.a39ef35793c76p-33
	fraction, exponent := math.Frexp(x)
	if fraction < math.Sqrt2/2 {
		fraction, exponent = 2*fraction, exponent-1
	}
	f, k := fraction-1, float64(exponent) // x is 2^k·(1+f)
	s, halfSquare := f/(2+f), float64(f/2*f)
	// log(1+f) is 2s + s·R(s²), where the polynomial R is split into its odd and even powers.
	s2 := float64(s * s)
	s4 := float64(s2 * s2)
	odd := polynomial(s4, 0x1.2f112df3e5244p-3, 0x1.7466496cb03dep-3, 0x1.2492494229359p-2, 0x1.5555555555593p-1)
	even := polynomial(s4, 0x1.39a09d078c69fp-3, 0x1.c71c51d8e78afp-3, 0x1.999999997fa04p-2)
	series := float64(s2*odd) + float64(s4*even)
	correction := float64(s*(halfSquare+series)) + float64(k*ln2Low)
	return float64(k*ln2High) - (halfSquare - correction - f)
}

// Cos returns the cosine of an angle from 0 to 2π.
func Cos(x float64) float64 {
	quarters := (int(x*(4/math.Pi)) + 1) / 2 // the angle in quarter turns, rounded
	for _, partOfQuarter := range [...]float64{0x1.921fb4p0, 0x1.4442dp-24, 0x1.8469898cc517p-48} {
		x -= float64(float64(quarters) * partOfQuarter)
	}
	square := float64(x * x)
	sign := [...]float64{1, -1, -1, 1}[quarters%4]
	if quarters%2 == 1 {
		series := polynomial(square, 0x1.5d8fd1fd19ccdp-33, -0x1.ae5e5a9291f5dp-26, 0x1.71de3567d48a1p-19,
			-0x1.a01a019bfdf03p-13, 0x1.111111110f7dp-7, -0x1.5555555555548p-3)
		return float64(sign * (x + float64(x*square*series)))
	}
	series := polynomial(square, -0x1.8fa49a0861a9bp-37, 0x1.1ee9d7b4e3f05p-29, -0x1.27e4f7eac4bc6p-22,
		0x1.a01a019c844f5p-16, -0x1.6c16c16c14f91p-10, 0x1.555555555554bp-5)
	return float64(sign * (1 - square/2 + float64(square*square*series)))
}

// Cbrt returns the cube root of a number that is not zero.
func Cbrt(x float64) float64 {
	if x < 0 {
		return -Cbrt(-x)
	}
	// Dividing the exponent by 3 gives a root that is accurate to 5 bits. A rational function improves that to 23 bits.
	root := math.Float64frombits(math.Float64bits(x)/3 + 715094163<<32)
	s := 19.0/35 + float64(root*root/x*root)
	root = float64(root * (5.0/14 + 45.0/28/(s+99.0/70-864.0/1225/s)))
	// After rounding up to 22 bits, the square is exact, and one step of Newton's method gives the rest.
	root = math.Float64frombits((math.Float64bits(root)>>30 + 1) << 30)
	quotient := x / (root * root)
	return root + float64(root*((quotient-root)/(2*root+quotient)))
}
