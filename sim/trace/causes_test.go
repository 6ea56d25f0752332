package trace

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCausesOfTheNewestEventsAreRemembered(t *testing.T) {
	for _, before := range []uint64{0, 10, 3000, 9000} { // the number of events before RememberCauses is called
		t.Run(fmt.Sprint(before), func(t *testing.T) {
			const limit = 4096
			r := NewRecorder(0)
			even, odd := NewLane("even"), NewLane("odd")
			add := func() {
				lane := &even
				if r.Count()%2 == 0 { // the ID of the new event is odd
					lane = &odd
				}
				r.Add(0, 0, lane, Step, r.Count()/2, 0, 0)
			}
			for range before {
				add()
			}
			r.RememberCauses(limit)
			for range 3 * limit {
				add()
				last := r.Count()
				for _, id := range []uint64{last, last - 1, last - 1000, last - limit + 1, last - limit} {
					cause, lane := r.Cause(id)
					if id > last || id <= before || last-id >= limit {
						require.Zero(t, cause)
						require.Empty(t, lane)
						continue
					}
					require.Equal(t, (id-1)/2, cause)
					require.Equal(t, []string{"even", "odd"}[id%2], lane)
				}
			}
		})
	}
}
