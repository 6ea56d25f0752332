package sim

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestTheNetworkIsDescribedInWords(t *testing.T) {
	for want, value := range map[string]fmt.Stringer{
		"a>b": Link{From: "a", To: "b"},

		"1ms":             Latency{Least: time.Millisecond, Spread: time.Second, Shape: Constant},
		"2ms":             Latency{Least: 2 * time.Millisecond, Shape: Uniform},
		"1ms+5ms uniform": Latency{Least: time.Millisecond, Spread: 5 * time.Millisecond, Shape: Uniform},

		"constant": Constant, "exponential": Exponential, "long-tailed": LongTailed, "shape?": LongTailed + 1,

		"loss": DropLoss, "rule": DropRule, "partition": DropPartition, "broken connection": DropBroken,
		"lost tail": DropTail, "nobody listens": DropUnheard, "inbox full": DropInboxFull, "drop?": DropCauses,
	} {
		require.Equal(t, want, value.String())
	}
}

func TestAFailureSaysWhatHappenedAndWhen(t *testing.T) {
	require.EqualError(t, &Failure{Key: "deadlock", Message: "n/main waits", Step: 7, At: time.Second},
		"deadlock: n/main waits (step 7, +1s)")
}
