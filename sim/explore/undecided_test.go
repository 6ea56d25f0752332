package explore

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// A replay is unjudged if the check of a history ran out of time. Its failure then has a key with the prefix
// unjudgedKey.
func TestAReplayIsUnjudgedOnlyIfNothingElseFailed(t *testing.T) {
	require.False(t, Answer{}.Unjudged())
	for key, want := range map[string]bool{unjudgedKey + "the register": true, "the register": false} {
		require.Equal(t, want, Answer{Outcome: Outcome{Failure: &Failure{Key: key}}}.Unjudged(), key)
	}
}
