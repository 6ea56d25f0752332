package http

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"syscall"
	"time"

	"github.com/windtunnel/windtunnel/core/load/targets"
	"github.com/windtunnel/windtunnel/core/stats"
)

// DialAllowed returns a function that connects to allowed targets only, for net/http and the like. The address is
// checked after its name was resolved, and before anything is sent to it: a refusal is a *targets.NotAllowedError. With
// nil it connects to all.
func DialAllowed(rules *targets.Rules) func(ctx context.Context, network, address string) (net.Conn, error) {
	if rules == nil {
		return new(net.Dialer).DialContext
	}
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		host, _, err := net.SplitHostPort(address)
		if err != nil {
			return nil, err
		}
		only := net.Dialer{Control: func(_, resolved string, _ syscall.RawConn) error {
			to, err := netip.ParseAddrPort(resolved)
			if err != nil {
				return err
			}
			return rules.Check(host, to.Addr())
		}}
		return only.DialContext(ctx, network, address)
	}
}

// dialOrigin makes the TCP connection to an origin, or to its proxy. Every connection of a client is made here, for
// first requests and redirects alike, so this is where allowed targets are enforced: the dialer checks the address
// that it connects to, and the host behind a proxy is checked first.
func (c *Client) dialOrigin(ctx context.Context, o *origin, to *stats.Phases) (net.Conn, error) {
	if o.proxy.address != "" && c.config.Targets != nil {
		if err := checkBehindProxy(ctx, c.config.Targets, o.address); err != nil {
			return nil, err
		}
	}
	return c.dialTCP(ctx, o.connectTo, to)
}

// errUnchecked is the error for a target that only the proxy can find.
var errUnchecked = errors.New("the worker cannot look up the target, and so not check whether it is allowed")

// checkBehindProxy returns an error unless all addresses of a host are allowed: the proxy may take any of them.
func checkBehindProxy(ctx context.Context, rules *targets.Rules, address string) error {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return err
	}
	addresses, err := net.DefaultResolver.LookupNetIP(ctx, "ip", host)
	if err != nil || len(addresses) == 0 {
		return errors.Join(errUnchecked, err)
	}
	for _, address := range addresses {
		if err := rules.Check(host, address.Unmap()); err != nil {
			return err
		}
	}
	return nil
}

// maxLookup is how long a run waits for the address of its target before it begins.
const maxLookup = 2 * time.Second

// CheckTarget returns a *targets.NotAllowedError if the client may not connect to the request's host, so that a run can
// be refused before it begins. It resolves a name only if the decision depends on that. If it cannot, it returns nil:
// then connecting fails, or is refused.
func (c *Client) CheckTarget(ctx context.Context, r *Request) error {
	rules := c.config.Targets
	if rules == nil {
		return nil
	}
	host, _, err := net.SplitHostPort(r.origin.connectTo)
	if err != nil {
		return err
	}
	if address, err := netip.ParseAddr(host); err == nil {
		return rules.Check(host, address)
	}
	if !rules.NeedsAddress(host) {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, maxLookup)
	defer cancel()
	addresses, _ := net.DefaultResolver.LookupNetIP(ctx, "ip", host)
	var refused error
	for _, address := range addresses {
		refused = rules.Check(host, address)
		if refused == nil {
			return nil
		}
	}
	return refused
}
