package scenarios

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/choice"
)

// One DNS name resolves to all gates, and none of them leads, because their ledger fails. A manager disconnects from
// each standby gate that refuses its heartbeat, but the order to stop the load must still reach it over such a
// connection.
func TestLoadStopsWhileNoneOfTheGatesBehindOneNameLeads(t *testing.T) {
	for _, oneWay := range []time.Duration{30, 75, 150} {
		chooser := choice.NewReplayer(map[string]int{"config draw the gates share a name 0": 1}, nil)
		// The load lasts 32 s. The ledger fails after 3 s, for 30 s, and the user interrupts the run after 18 s.
		o, u := playPlan(check.Settings{Chooser: chooser}, 32, func(p *runPlan) {
			p.shape.Gates, p.shape.Disk, p.oneWay = 2, false, oneWay*time.Millisecond
			p.faults = []fault{faultAt(ledgerFails, 3, 30)}
			p.actions = []plannedAction{{what: interrupts, at: 18 * time.Second}}
		})
		require.Equal(t, "gates", u.stage.cluster.GateName)
		require.Nil(t, o.Failure)
	}
}
