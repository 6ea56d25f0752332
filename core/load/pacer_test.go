package load_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/load"
)

func TestPacersOfAllPartsNumberArrivalsInTheOrderOfTheWholePlan(t *testing.T) {
	parts, err := load.Plan{Rate: load.PerSecond(1), Duration: 6 * time.Second, First: 100}.Split([]uint32{1, 2})
	require.NoError(t, err)
	secondOf := map[uint64]float64{}
	for _, part := range parts {
		for pacer := load.NewPacer(part, 0); !pacer.Finished(); {
			number := pacer.Number()
			secondOf[number] = time.Duration(pacer.Take()).Seconds()
		}
	}
	require.Equal(t, map[uint64]float64{100: 0, 101: 1, 102: 2, 103: 3, 104: 4, 105: 5}, secondOf)
}
