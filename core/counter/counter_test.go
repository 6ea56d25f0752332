package counter

import (
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAGroupHasTheRaisedCountersInTheirOrder(t *testing.T) {
	var sent, lost, late atomic.Uint64
	counters := []Named{{"sent", &sent}, {"lost", &lost}, {"late", &late}}
	require.Empty(t, Group(counters...).Group())
	sent.Add(7)
	late.Add(1)
	require.Equal(t, "[sent=7 late=1]", Group(counters...).String())
}
