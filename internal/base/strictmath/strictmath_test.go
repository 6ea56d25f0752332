package strictmath

import (
	"math"
	"math/rand/v2"
	"testing"
)

type draw = func(*rand.Rand) float64

// Each expected checksum is from the standard library on amd64. A failure also prints the standard library's checksum
// on this machine.
func TestResultsAreTheSameOnEveryProcessor(t *testing.T) {
	of := func(f func(float64) float64, argument draw) draw {
		return func(r *rand.Rand) float64 { return f(argument(r)) }
	}
	positive := func(r *rand.Rand) float64 { return math.Ldexp(1-r.Float64(), r.IntN(40)-20) }
	negative := func(r *rand.Rand) float64 { return -positive(r) }
	level := func(r *rand.Rand) float64 { return float64(-r.IntN(256)) / 256 } // a quantile level of a latency
	log1p := func(x float64) float64 { return Log(1 + x) }
	angle := func(r *rand.Rand) float64 { return float64(2 * math.Pi * r.Float64()) }
	for name, c := range map[string]struct {
		strict, standard draw
		want             uint64
	}{
		"Log":        {of(Log, positive), of(math.Log, positive), 0x4533be08fe531809},
		"Log1p":      {of(log1p, level), of(math.Log1p, level), 0x2bb62c5ad8fa9365},
		"Cos":        {of(Cos, angle), of(math.Cos, angle), 0x32626f0c1f3f5c30},
		"Cbrt":       {of(Cbrt, negative), of(math.Cbrt, negative), 0xe1fa8c7c5c24b8f1},
		"ExpFloat64": {ExpFloat64, (*rand.Rand).ExpFloat64, 0x2f7c877993890723},
	} {
		if got := checksum(c.strict); got != c.want {
			t.Errorf("%s: got %#x, want %#x; the standard library has %#x", name, got, c.want, checksum(c.standard))
		}
	}
}

func checksum(next draw) (sum uint64) {
	random := rand.New(rand.NewPCG(1, 1))
	for range 500_000 {
		sum = (sum^sum>>32)*1099511628211 + math.Float64bits(next(random))
	}
	return sum
}
