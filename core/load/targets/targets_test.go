package targets

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestWhichAddressesAListAllows(t *testing.T) {
	// A reserved address, such as a cloud's metadata service, is refused unless the list names it explicitly.
	const notListed, isReserved = "does not list it", "must list"
	for _, c := range []struct {
		list, host, address string
		refusal             string // a part of the error; empty if the address is allowed
	}{
		{"", "shop.example", "203.0.113.7", ""},
		{"", "localhost", "127.0.0.1", ""},
		{"", "169.254.169.254", "169.254.169.254", isReserved},
		{"", "metadata.example", "169.254.169.254", isReserved},
		{"", "x", "::ffff:169.254.169.254", isReserved},
		{"", "x", "64:ff9b::a9fe:a9fe", isReserved},
		{"", "x", "2002:a9fe:a9fe::1", isReserved},
		{"", "x", "64:ff9b::cb00:7107", ""},
		{"", "x", "fe80::1%eth0", isReserved},
		{"", "x", "fd00:ec2::254", isReserved},
		{"", "x", "fd20:ce::254", isReserved},
		{"", "x", "168.63.129.16", isReserved},
		{"", "x", "100.100.100.200", isReserved},
		{"", "x", "192.0.0.192", isReserved},

		{"10.0.0.0/8", "x", "10.1.2.3", ""},
		{"10.0.0.0/8", "x", "::ffff:10.1.2.3", ""},
		{"::ffff:10.0.0.0/104", "x", "10.1.2.3", ""},
		{"10.0.0.0/8", "10.example", "11.1.2.3", notListed},
		{"10.0.0.7/8", "x", "10.1.2.3", ""},
		{"10.0.0.7", "x", "10.0.0.8", notListed},
		{"[::1]", "x", "::1", ""},
		{"0.0.0.0/0,::/0", "x", "203.0.113.7", ""},
		{"0.0.0.0/0,::/0", "x", "169.254.169.254", isReserved},
		{"169.254.169.254", "x", "169.254.169.254", ""},
		{"169.254.0.0/16", "x", "169.254.7.7", ""},
		{"169.254.7.7", "x", "169.254.169.254", isReserved},

		{"shop.example", "shop.example", "203.0.113.7", ""},
		{"Shop.Example.", "shop.example", "203.0.113.7", ""},
		{"shop.example", "SHOP.example.", "203.0.113.7", ""},
		{"shop.example", "eshop.example", "203.0.113.7", notListed},
		{"shop.example", "a.shop.example", "203.0.113.7", notListed},
		{"*.shop.example", "a.shop.example", "203.0.113.7", ""},
		{"*.shop.example", "shop.example", "203.0.113.7", notListed},
		{"*.shop.example", "eshop.example", "203.0.113.7", notListed},
		{"load_target", "load_target", "203.0.113.7", ""}, // as containers are named
		{"bücher.example", "xn--bcher-kva.example", "203.0.113.7", ""},
		// Listing a name does not allow a reserved address, to which the name's owner could point it.
		{"shop.example", "shop.example", "169.254.169.254", isReserved},
		{"shop.example,169.254.169.254", "shop.example", "169.254.169.254", ""},
	} {
		rules, err := Parse(entries(c.list))
		require.NoError(t, err, c.list)
		err = rules.Check(c.host, netip.MustParseAddr(c.address))
		if c.refusal == "" {
			require.NoError(t, err, "%+v", c)
			continue
		}
		var refused *NotAllowedError
		require.ErrorAs(t, err, &refused, "%+v", c)
		require.Contains(t, err.Error(), c.refusal, "%+v", c)
		require.Contains(t, err.Error(), c.host, "%+v", c)
	}
}

func entries(list string) []string {
	if list == "" {
		return nil
	}
	return strings.Split(list, ",")
}

func TestAListWithAMistakeIsRefused(t *testing.T) {
	for _, entry := range []string{
		"", "*", ".example.com", "*example.com", "a.*.com", "http://shop.example", "shop.example:80", "10.0.0.1:80",
		"10.0.0.0/33", "10.0.0", "300.1.1.1", "two words",
	} {
		_, err := Parse([]string{"10.0.0.0/8", entry})
		require.ErrorContains(t, err, "is no address, network or host name", entry)
	}
	_, err := Parse(make([]string, maxEntries+1))
	require.ErrorContains(t, err, "at most 1000")
}
