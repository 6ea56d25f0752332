package explore

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAReplayIsUnjudgedOnlyIfNothingElseFailed(t *testing.T) {
	require.False(t, Answer{}.Unjudged())
	for key, want := range map[string]bool{unjudgedKey + "the register": true, "the register": false} {
		require.Equal(t, want, Answer{Outcome: Outcome{Failure: &Failure{Key: key}}}.Unjudged(), key)
	}
}
