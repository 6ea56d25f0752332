package search

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// enoughTime suggests a longer time for a search. Its arguments are the time that each known test needs, the number of
// tests that have not run, the number of cores, and the time that was not enough.
func TestEnoughTimeCoversEachTest(t *testing.T) {
	const s = time.Second
	ten := slices.Repeat([]time.Duration{4 * s}, 10)
	require.Equal(t, 2*time.Minute, enoughTime(ten, 0, 1, s))
	require.Equal(t, 40*s, enoughTime(ten, 0, 2, s))
	require.Equal(t, 4*time.Minute, enoughTime(ten, 20, 1, s), "tests that have not run count, too")
	require.Equal(t, 6*time.Minute, enoughTime(append(ten, time.Minute), 0, 1, s), "a slow test gets only its share")
	require.Equal(t, 2*time.Minute, enoughTime(nil, 5, 1, 45*s), "it exceeds the time that was not enough")
}
