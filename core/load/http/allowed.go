package http

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"net/netip"
	"sync"
	"syscall"
	"time"

	"github.com/windtunnel/windtunnel/core/load/targets"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/internal/base/netdial"
)

// DialAllowed returns a function that connects to allowed targets only, for net/http and the like. The address is
// checked after its name was resolved, and before anything is sent to it: a refusal is a *targets.NotAllowedError. If
// rules is nil, it connects to any target. Connections on "tcp" are spread over the addresses of a name.
func DialAllowed(rules *targets.Rules) func(ctx context.Context, network, address string) (net.Conn, error) {
	return newSpreadingDialer(rules, netdial.Lookup, nil)
}

// newSpreadingDialer is like DialAllowed, but also takes the resolver, and a function that is called with each address
// that is skipped because connecting to it has failed.
func newSpreadingDialer(
	rules *targets.Rules, lookup func(context.Context, string) ([]string, error), skipped func(string, error),
) dialer {
	spread := &netdial.Dialer{Skipped: skipped}
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		var checked net.Dialer
		if rules != nil {
			host, _, err := net.SplitHostPort(address)
			if err != nil {
				return nil, err
			}
			checked.Control = func(_, resolved string, _ syscall.RawConn) error {
				to, err := netip.ParseAddrPort(resolved)
				if err != nil {
					return err
				}
				return rules.Check(host, to.Addr())
			}
		}
		if network != "tcp" {
			return checked.DialContext(ctx, network, address)
		}
		addresses, err := lookup(ctx, address)
		if err != nil {
			return nil, err
		}
		return spread.Dial(ctx, addresses, checked.DialContext)
	}
}

// maxLogged is the most dead addresses that a client logs. An address of a target is dead if connecting to it failed.
const maxLogged = 64

// logDeadAddresses returns a function that logs each dead address of a target once. Requests use the other addresses
// and succeed, so only the log shows a dead address.
func logDeadAddresses(log func() *slog.Logger) func(address string, cause error) {
	var mu sync.Mutex // guards logged
	logged := map[string]bool{}
	return func(address string, cause error) {
		mu.Lock()
		defer mu.Unlock()
		// The address is not at fault if this machine ran out of a resource, or if the rules forbid the address.
		isOurs := exhausted(cause) != "" || connectCause(cause) == causeNotAllowed
		if isOurs || logged[address] || len(logged) == maxLogged {
			return
		}
		logged[address] = true
		log().Error("connecting to an address of the target failed: its other addresses are used",
			"address", address, "cause", cause)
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

// errTargetUnchecked means that the worker cannot resolve a host behind a proxy, and so cannot check it against the
// allowed targets.
var errTargetUnchecked = errors.New("the worker cannot look up the target, and so not check whether it is allowed")

// checkBehindProxy returns an error unless all addresses of a host are allowed: the proxy may take any of them.
func checkBehindProxy(ctx context.Context, rules *targets.Rules, address string) error {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return err
	}
	addresses, err := net.DefaultResolver.LookupNetIP(ctx, "ip", host)
	if err != nil || len(addresses) == 0 {
		return errors.Join(errTargetUnchecked, err)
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
// be refused before it begins. It resolves a name only if the decision depends on the name's addresses. If the lookup
// fails, it returns nil: then connecting fails, or is refused.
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
