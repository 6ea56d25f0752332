package explain

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/sim/explore"
)

func TestSingleDelaysAreTriedBeforePairs(t *testing.T) {
	require.Equal(t, []explore.Choices{
		{"a": 1}, {"b": 2}, {"c": 1}, {"b": 2, "a": 1}, {"c": 1, "a": 1}, {"c": 1, "b": 2},
	}, fewer(explore.Choices{"a": 1, "b": 2, "c": 1}))
	require.Equal(t, []explore.Choices{{"a": 1}, {"b": 2}}, fewer(explore.Choices{"a": 1, "b": 2}))
	require.Empty(t, fewer(explore.Choices{"a": 1}))
}
