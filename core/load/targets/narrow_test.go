package targets

import (
	"net/netip"
	"testing"

	"github.com/stretchr/testify/require"
)

// narrowed returns the rules of a worker's list of allowed targets (--allow-targets), narrowed by the other lists in
// turn. An empty list allows every target.
func narrowed(t *testing.T, worker []string, lists ...[]string) *Rules {
	parsed, err := Parse(worker)
	require.NoError(t, err)
	rules := &parsed
	for _, list := range lists {
		rules, err = rules.Narrow(list)
		require.NoError(t, err)
	}
	return rules
}

func TestNarrowedRulesAllowOnlyWhatAllListsAllow(t *testing.T) {
	const (
		refused  = "the target shop.example (192.0.2.7) is not allowed: "
		byWorker = refused + "the worker's --allow-targets does not list it"
		byPolicy = refused + "the gate's policy does not list it for this team"
	)
	shop, network, other := []string{"shop.example"}, []string{"192.0.2.0/24"}, []string{"other.example"}
	for i, c := range []struct {
		rules *Rules
		want  string
	}{
		{narrowed(t, network, shop), ""},
		{narrowed(t, nil, shop, network), ""},
		{narrowed(t, other, shop), byWorker},
		{narrowed(t, shop, other), byPolicy},
		{narrowed(t, nil, other, nil), byPolicy},
		{narrowed(t, nil, other, shop), byPolicy},
	} {
		if err := c.rules.Check("shop.example", netip.MustParseAddr("192.0.2.7")); c.want == "" {
			require.NoError(t, err, "row %d", i)
		} else {
			require.EqualError(t, err, c.want, "row %d", i)
		}
	}
}

func TestNarrowingLeavesItsReceiverUnchangedAndAcceptsNil(t *testing.T) {
	address := netip.MustParseAddr("192.0.2.7")
	for _, rules := range []*Rules{nil, {}} {
		same, err := rules.Narrow(nil)
		require.NoError(t, err)
		require.True(t, same == rules)
		narrow, err := rules.Narrow([]string{"192.0.2.8"})
		require.NoError(t, err)
		require.ErrorContains(t, narrow.Check("192.0.2.7", address), "the target 192.0.2.7 is not allowed")
		if rules != nil {
			require.NoError(t, rules.Check("192.0.2.7", address))
		}
		_, err = rules.Narrow([]string{"shop.example:80"})
		require.ErrorContains(t, err, `the job's allowed targets: "shop.example:80" is no address`)
	}
}

// The rules can allow a host by its name alone only if every list has that name. Otherwise they need its IP address.
func TestAnAddressIsNeededUnlessEveryListHasTheName(t *testing.T) {
	shop, network := []string{"*.example"}, []string{"192.0.2.0/24"}
	for i, c := range []struct {
		rules *Rules
		want  bool
	}{
		{narrowed(t, nil), false}, {narrowed(t, shop), false}, {narrowed(t, shop, shop), false},
		{narrowed(t, network), true}, {narrowed(t, shop, network), true}, {narrowed(t, network, shop), true},
	} {
		require.Equal(t, c.want, c.rules.NeedsAddress("shop.example"), "row %d", i)
	}
}
