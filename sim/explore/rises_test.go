package explore

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// A continuation replays a failing run up to a step, and draws the remaining choices anew. A step after which many more
// continuations fail is a moment that decides the failure. In a Moment, Before and After count the failing
// continuations around its step, out of Of, and Steps is the length of a gradual rise.
func TestRisesFindsTheStepsWhereTheFailureRateJumps(t *testing.T) {
	for name, c := range map[string]struct {
		failing []int // failing continuations out of 20, after each step; -1: no time was left to measure it
		want    []Moment
	}{
		"always":    {[]int{20, 20, 20}, nil},
		"by chance": {[]int{13, 17, 20}, nil},
		"two jumps": {
			[]int{0, 10, 10, 10, 20},
			[]Moment{{Step: 1, After: 10, Of: 20}, {Step: 4, Before: 10, After: 20, Of: 20}},
		},
		"gradually": {[]int{6, 6, 6, 13, 20}, []Moment{{Step: 4, Steps: 2, Before: 6, After: 20, Of: 20}}},
		"no time":   {[]int{0, -1, 20, -1, 20}, []Moment{{Step: 2, Steps: 2, After: 20, Of: 20}}},
	} {
		require.Equal(t, c.want, rises(0, uint64(len(c.failing)-1), 20, func(step uint64) (int, bool) {
			return c.failing[step], c.failing[step] >= 0
		}), name)
	}
}
