package doctor_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/simlib/doctor"
	"github.com/windtunnel/windtunnel/sim/check"
)

// A diagnosis explains why two runs of one seed differ. With Observed, runs have shown the cause; otherwise it is only
// a candidate.
func TestADiagnosisSaysAsMuchAsIsKnown(t *testing.T) {
	frames := slices.Repeat([]check.Place{{Function: "shop.order", Short: "shop.go:7"}}, 9)
	for want, d := range map[string]doctor.Diagnosis{
		"cause: crypto/rand (randomness), at shop.go:7\n": {
			What: "crypto/rand", Cause: "randomness", Place: "shop.go:7", Observed: true,
		},
		"cause: state shared between runs; a candidate is at shop.go:7\n": {
			Cause: "state shared between runs", Place: "shop.go:7", Observed: true,
		},
		"the cause is not known; a candidate is randomness, at shop.go:7\n  one\n  two\n": {
			Cause: "randomness", Place: "shop.go:7", Evidence: []string{"one", "two"},
		},
		"the cause is not known; the code is at shop.go:7\nthe code at that event:\n" +
			strings.Repeat("  shop.go:7 shop.order\n", 8): {Place: "shop.go:7", Stack: frames},
	} {
		require.Equal(t, d.Divergence.Error()+"\n"+want, d.String())
	}
}
