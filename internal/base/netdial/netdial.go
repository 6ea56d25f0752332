// Package netdial connects to names that have several addresses.
//
// Package net tries the addresses one after another, always from the first. So all connections go to one server, and
// a dead address costs each of them seconds. A [Dialer] takes the order from [peers.Addresses], and overlaps its
// attempts.
//
//simvet:outside it makes real connections
package netdial

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/windtunnel/windtunnel/internal/base/peers"
)

// Lookup returns the addresses of "host:port" as "ip:port": at least one, or an error as from net.Dial.
func Lookup(ctx context.Context, address string) ([]string, error) {
	host, port, _ := net.SplitHostPort(address) // connecting reports a malformed address
	if ip, _ := netip.ParseAddr(host); ip.IsValid() || host == "" {
		return []string{address}, nil
	}
	ctx, cancel := context.WithTimeout(ctx, peers.LookupTimeout)
	defer cancel()
	ips, err := net.DefaultResolver.LookupIPAddr(ctx, host)
	if err == nil && len(ips) == 0 {
		err = &net.DNSError{Err: "no such host", Name: host, IsNotFound: true}
	}
	if err != nil {
		return nil, &net.OpError{Op: "dial", Net: "tcp", Err: err}
	}
	addresses := make([]string, len(ips))
	for i, ip := range ips {
		addresses[i] = net.JoinHostPort(ip.String(), port)
	}
	return addresses, nil
}

// Connect makes one connection, like (*net.Dialer).DialContext.
type Connect func(ctx context.Context, network, address string) (net.Conn, error)

// Dialer remembers which addresses were used and have failed. The zero value is ready, and safe for concurrent use.
type Dialer struct {
	// Skipped, if not nil, is called for an address that failed while another address of its IP version worked.
	Skipped func(address string, cause error)

	mu        sync.Mutex // guards the fields below
	began     time.Time
	addresses peers.Addresses
}

// Dial makes a TCP connection to one of the addresses that Lookup has returned.
func (d *Dialer) Dial(ctx context.Context, addresses []string, connect Connect) (net.Conn, error) {
	if len(addresses) == 1 {
		return connect(ctx, "tcp", addresses[0])
	}
	d.mu.Lock()
	if d.began.IsZero() {
		d.began = time.Now()
	}
	order := d.addresses.Order(addresses, time.Since(d.began))
	d.mu.Unlock()
	delay := peers.FallbackDelay
	if deadline, ok := ctx.Deadline(); ok {
		delay = min(delay, time.Until(deadline)/2)
	}
	socket, errs := race(ctx, order, delay, connect)
	d.mu.Lock()
	for i, err := range errs {
		d.addresses.Record(order[i], err == nil, time.Since(d.began))
	}
	d.mu.Unlock()
	if socket == nil { // The resolver's first address has the most useful error: others may lack a route.
		return nil, errs[max(slices.Index(order[:len(errs)], addresses[0]), 0)]
	}
	for i, err := range errs {
		if err != nil && d.Skipped != nil && peers.SameFamily(order[i], order[len(errs)-1]) {
			d.Skipped(order[i], err)
		}
	}
	return socket, nil
}

// RetryFailed calls [peers.Addresses.RetryFailed].
func (d *Dialer) RetryFailed() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.addresses.RetryFailed()
}

// errOvertaken is the result of an attempt that was still pending when a later attempt succeeded.
var errOvertaken = errors.New("no response in time")

// race tries at least one address, in order, and returns the first connection, or nil. The next attempt begins when one
// fails, or after the delay. errs has the results of the attempts, up to the successful one.
func race(ctx context.Context, order []string, delay time.Duration, connect Connect) (socket net.Conn, errs []error) {
	type result struct {
		index  int
		socket net.Conn
		err    error
	}
	results, returned := make(chan result), make(chan struct{})
	defer close(returned)
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	attempt := func(index int) {
		made, err := connect(ctx, "tcp", order[index])
		select {
		case results <- result{index, made, err}:
		case <-returned:
			if err == nil {
				_ = made.Close()
			}
		}
	}
	for failed := 0; ; {
		var next <-chan time.Time
		if len(errs) == 0 || len(errs) < len(order) && ctx.Err() == nil {
			go attempt(len(errs))
			errs, next = append(errs, errOvertaken), time.After(delay)
		}
		if failed == len(errs) {
			return nil, errs
		}
		select {
		case <-next:
		case r := <-results:
			errs[r.index] = r.err
			if r.err == nil {
				return r.socket, errs[:r.index+1]
			}
			failed++
		}
	}
}
