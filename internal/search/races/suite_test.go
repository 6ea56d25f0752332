package races

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/search/gotest/run"
	"github.com/windtunnel/windtunnel/internal/search/races/journey"
	"github.com/windtunnel/windtunnel/internal/search/races/orders"
)

// If the service handles copies of a step one at a time (serializedStep), random runs cannot show a race between them.
// So the group counts as not judged if the search had no time to run its orders.
func TestGroupOfASerialServiceIsUnjudgedWithoutOrders(t *testing.T) {
	group := journey.Group{Steps: []string{"pay", "pay"}}
	g := newGroupSearch(group, run.Test{Name: group.Name()}, journey.Settings{Orders: journey.DefaultOrders})
	s := suite{groups: []journey.Group{group}, searches: []*groupSearch{g}}
	require.Empty(t, s.whyUnjudged(group.Name()))
	s.serializedStep = "pay"
	require.Contains(t, s.whyUnjudged(group.Name()), "no order was run")
	g.Stop(orders.Sequential) // the search has ended because only one request at a time reaches the databases
	require.Empty(t, s.whyUnjudged(group.Name()), "a stopped search of orders reports its reason itself")
}
