package manager

import (
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/incident"
)

// An absence records that a worker was silent or lost. It begins at the worker's last heartbeat, and is dropped a
// minute after its end.
func TestAbsencesAreDatedBoundedAndExpire(t *testing.T) {
	var l absences
	update := func(all members, seconds int64) {
		l.update(all, core.Instant(time.Duration(seconds)*time.Second), time.Unix(1000+seconds, 0), time.Minute)
	}
	var all members
	for i := range 2 * maxAbsences {
		all = append(all, &member{name: strconv.Itoa(i), health: suspected, receivedAt: core.Instant(time.Second)})
	}
	update(all, 4)
	require.Len(t, l.published.Load().Events, maxAbsences)

	for _, x := range all {
		x.health = dead
		x.removed.Store(true)
	}
	update(nil, 18)
	require.Equal(t, incident.Event{Kind: incident.WorkerLost, Worker: "0", From: 1001_000, Until: 1018_000},
		l.published.Load().Events[0])

	update(nil, 79)
	require.Nil(t, l.published.Load())
}
