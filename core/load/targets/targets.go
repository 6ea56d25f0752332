// Package targets decides to which addresses a worker may send load.
//
// An operator lists networks and host names (Parse). The decision is a pure function of the list, a host and the
// address that its name was resolved to (Rules.Check). Engines ask for it when they connect, after the name was
// resolved, so that neither a redirect nor a changed DNS entry leads elsewhere.
//
// Addresses at which machines get their credentials need an entry of their own. Ports are not restricted.
//
//simvet:outside it decides about addresses of real machines; simulated workers use the scripted engine
package targets

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/net/idna"
)

// Rules is an operator's list of allowed targets. The zero value allows every address except reserved addresses:
// link-local addresses, and the addresses at which clouds serve the credentials of a machine.
type Rules struct {
	hosts    []string // in lower case and ASCII; ".example.com" stands for every name below it
	networks []netip.Prefix
	job      *Rules // the next list that must allow a target, too: see Narrow
}

// maxEntries bounds a list of rules: each connection is compared with all of them.
const maxEntries = 1000

// Parse reads a list of allowed targets: addresses, networks ("10.0.0.0/8"), host names, and "*.example.com" for all
// subdomains of a name. An empty list gives the zero value.
func Parse(list []string) (Rules, error) {
	var r Rules
	if len(list) > maxEntries {
		return r, fmt.Errorf("%d entries, must be at most %d", len(list), maxEntries)
	}
	for _, entry := range list {
		text := strings.TrimSpace(entry)
		if network, err := netip.ParsePrefix(text); err == nil {
			r.networks = append(r.networks, unmapped(network.Masked()))
			continue
		}
		if address, err := netip.ParseAddr(strings.Trim(text, "[]")); err == nil {
			address = address.WithZone("").Unmap()
			r.networks = append(r.networks, netip.PrefixFrom(address, address.BitLen()))
			continue
		}
		host, err := normalized(strings.TrimPrefix(text, "*"))
		if err != nil || strings.ContainsFunc(host, isForeign) || strings.Trim(host, ".0123456789") == "" ||
			strings.HasPrefix(host, ".") != strings.HasPrefix(text, "*") {
			return r, fmt.Errorf("%q is no address, network or host name: write 10.0.0.0/8, 10.0.0.7, "+
				"shop.example.com or *.example.com, without a port", entry)
		}
		r.hosts = append(r.hosts, host)
	}
	return r, nil
}

// Narrow returns rules that allow only what both r and the list of a job allow. r may be nil, which allows every
// target. With an empty list it returns r.
func (r *Rules) Narrow(list []string) (*Rules, error) {
	if len(list) == 0 {
		return r, nil
	}
	job, err := Parse(list)
	if err != nil {
		return nil, fmt.Errorf("the job's allowed targets: %w", err)
	}
	var both Rules
	if r != nil {
		both = *r
	}
	job.job, both.job = both.job, &job
	return &both, nil
}

// unmapped converts an IPv4-mapped IPv6 network to IPv4: ::ffff:10.0.0.0/104 becomes 10.0.0.0/8.
func unmapped(network netip.Prefix) netip.Prefix {
	if network.Addr().Is4In6() && network.Bits() >= 96 {
		return netip.PrefixFrom(network.Addr().Unmap(), network.Bits()-96)
	}
	return network
}

// isForeign reports whether r is invalid in a host name. Underscores are accepted, because some hosts use them although
// domain names must not.
func isForeign(r rune) bool {
	return !strings.ContainsRune("abcdefghijklmnopqrstuvwxyz0123456789-_.", r)
}

// normalized returns a host name in the form in which names are compared.
func normalized(host string) (string, error) {
	host = strings.TrimSuffix(strings.ToLower(host), ".")
	if !strings.ContainsFunc(host, func(r rune) bool { return r > unicode.MaxASCII }) {
		return host, nil
	}
	below, isPattern := strings.CutPrefix(host, ".")
	ascii, err := idna.Lookup.ToASCII(below)
	if isPattern {
		ascii = "." + ascii
	}
	return ascii, err
}

// reserved are the networks that are refused by default. To allow an address in such a network, a list must name the
// address, or a network within the reserved network: a wider entry such as 0.0.0.0/0 is not enough.
var reserved = []struct {
	network netip.Prefix
	what    string
}{
	{netip.MustParsePrefix("169.254.0.0/16"), "a link-local address"}, // 169.254.169.254: metadata of most clouds
	{netip.MustParsePrefix("fe80::/10"), "a link-local address"},
	{netip.MustParsePrefix("fd00:ec2::/32"), "a metadata address of AWS"},
	{netip.MustParsePrefix("fd20:ce::254/128"), "a metadata address of Google Cloud"},
	{netip.MustParsePrefix("168.63.129.16/32"), "a metadata address of Azure"},
	{netip.MustParsePrefix("100.100.100.200/32"), "a metadata address of Alibaba Cloud"},
	{netip.MustParsePrefix("192.0.0.192/32"), "a metadata address of Oracle Cloud"},
}

// NotAllowedError says that a worker may not send to a target.
type NotAllowedError struct {
	Host     string
	Address  netip.Addr
	Reserved string // what kind of address it is, if it is reserved
	ByPolicy bool   // the worker allows it, but the gate's policy for the job does not
}

func (e *NotAllowedError) Error() string {
	target := e.Host
	if address := e.Address.String(); address != strings.Trim(e.Host, "[]") {
		target += " (" + address + ")"
	}
	if e.ByPolicy {
		return fmt.Sprintf("the target %s is not allowed: the gate's policy does not list it for this team", target)
	}
	if e.Reserved != "" {
		return fmt.Sprintf("the target %s is not allowed: it is %s, which the worker's --allow-targets must list",
			target, e.Reserved)
	}
	return fmt.Sprintf("the target %s is not allowed: the worker's --allow-targets does not list it", target)
}

// Check returns nil if load for a host may be sent to an address that its name was resolved to, or a *NotAllowedError.
func (r Rules) Check(host string, address netip.Addr) error {
	address = address.WithZone("")
	for _, candidate := range []netip.Addr{address.Unmap(), embedded(address)} {
		if !candidate.IsValid() {
			continue
		}
		for _, x := range reserved {
			if x.network.Contains(candidate) && !r.lists(candidate, x.network) {
				return &NotAllowedError{Host: host, Address: address, Reserved: x.what}
			}
		}
	}
	if !r.admits(host, address) {
		return &NotAllowedError{Host: host, Address: address}
	}
	for job := r.job; job != nil; job = job.job {
		if !job.admits(host, address) {
			return &NotAllowedError{Host: host, Address: address, ByPolicy: true}
		}
	}
	return nil
}

// admits reports whether r's own list, without r.job, is empty or has the host or the address.
func (r Rules) admits(host string, address netip.Addr) bool {
	return r.isEmpty() || r.listsName(host) || r.lists(address.Unmap(), netip.Prefix{})
}

// NeedsAddress reports whether the decision about a host name depends on its address, apart from the check for reserved
// addresses.
func (r Rules) NeedsAddress(host string) bool {
	return !r.isEmpty() && !r.listsName(host) || r.job != nil && r.job.NeedsAddress(host)
}

func (r Rules) isEmpty() bool { return len(r.hosts)+len(r.networks) == 0 }

// lists reports whether a network of the list has the address. If within is valid, only networks inside it count.
func (r Rules) lists(address netip.Addr, within netip.Prefix) bool {
	return slices.ContainsFunc(r.networks, func(n netip.Prefix) bool {
		return n.Contains(address) && (!within.IsValid() || n.Bits() >= within.Bits())
	})
}

func (r Rules) listsName(host string) bool {
	host, err := normalized(host)
	return err == nil && slices.ContainsFunc(r.hosts, func(listed string) bool {
		return host == listed || strings.HasPrefix(listed, ".") && strings.HasSuffix(host, listed)
	})
}

// These networks carry IPv4 addresses inside IPv6 addresses, for gateways.
var (
	nat64     = netip.MustParsePrefix("64:ff9b::/96")
	sixToFour = netip.MustParsePrefix("2002::/16")
)

// embedded returns the IPv4 address to which a gateway translates an IPv6 address; it is invalid if there is none.
func embedded(address netip.Addr) netip.Addr {
	bytes := address.As16()
	switch {
	case nat64.Contains(address):
		return netip.AddrFrom4([4]byte(bytes[12:16]))
	case sixToFour.Contains(address):
		return netip.AddrFrom4([4]byte(bytes[2:6]))
	}
	return netip.Addr{}
}
