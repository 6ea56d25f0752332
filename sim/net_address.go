package sim

import (
	"fmt"
	"net"
	"slices"
	"strconv"

	"github.com/windtunnel/windtunnel/core"
)

// bookKey is an address at which an endpoint listens. The ports of "tcp" and "udp" are separate.
type bookKey struct {
	network string
	addr    core.Address
}

// addressBook holds the endpoints by address. The host part of an address is the name of its node.
type addressBook struct {
	taken   map[bookKey]*endpoint
	free    map[portRange]int // all ports from firstFreePort to just below this port are taken
	inOrder []*endpoint       // in the order in which they began to listen
}

// portRange identifies the ports of a node on one network.
type portRange struct{ network, node string }

// The range from which port 0 selects the lowest free port.
const (
	firstFreePort = 49152
	lastFreePort  = 65535
)

// claim returns the address that an endpoint of the named node gets when it listens on addr. It does not reserve the
// address; add does.
func (b *addressBook) claim(node, kind, addr string) (core.Address, error) {
	if kind != "tcp" && kind != "udp" {
		return "", fmt.Errorf("%s: listen: network %q: want tcp or udp", node, kind)
	}
	host, portText, err := net.SplitHostPort(addr)
	if err != nil {
		return "", fmt.Errorf("%s: listen: %w", node, err)
	}
	if !isOwnHost(host, node) {
		return "", fmt.Errorf("%s: listen %s: the host must be %q or empty", node, addr, node)
	}
	port, err := strconv.ParseUint(portText, 10, 16)
	if err != nil {
		return "", fmt.Errorf("%s: listen %s: port: %w", node, addr, err)
	}
	if port != 0 {
		key := bookKey{kind, joinAddress(node, int(port))}
		if b.taken[key] != nil {
			return "", fmt.Errorf("%s: listen %s: %w", node, addr, core.ErrAddressInUse)
		}
		return key.addr, nil
	}
	ports := portRange{kind, node}
	for free := max(b.free[ports], firstFreePort); free <= lastFreePort; free++ {
		key := bookKey{kind, joinAddress(node, free)}
		if b.taken[key] == nil {
			b.free[ports] = free
			return key.addr, nil
		}
	}
	b.free[ports] = lastFreePort + 1
	return "", fmt.Errorf("%s: listen %s: no port is free: %w", node, addr, core.ErrAddressInUse)
}

// isOwnHost accepts the node's name, and the names by which a real machine listens on itself, so that the
// same code works in both environments.
func isOwnHost(host, node string) bool {
	return host == node || host == "" || host == "0.0.0.0" || host == "127.0.0.1" || host == "localhost"
}

func joinAddress(node string, port int) core.Address {
	return core.Address(node + ":" + strconv.Itoa(port))
}

func portOf(addr core.Address) int {
	port, _ := strconv.Atoi(string(addr[len(hostOf(addr))+1:]))
	return port
}

// hostOf returns the node's name in an address, or "" if the address has no port.
func hostOf(addr core.Address) string {
	for i := len(addr) - 1; i >= 0; i-- {
		if addr[i] == ':' {
			return string(addr[:i])
		}
	}
	return ""
}

func (b *addressBook) add(e *endpoint) {
	b.taken[bookKey{e.kind, e.addr}] = e
	b.inOrder = append(b.inOrder, e)
}

func (b *addressBook) remove(e *endpoint) {
	delete(b.taken, bookKey{e.kind, e.addr})
	if ports, port := (portRange{e.kind, e.node.name}), portOf(e.addr); port >= firstFreePort {
		b.free[ports] = min(b.free[ports], port)
	}
	b.inOrder = slices.DeleteFunc(b.inOrder, func(other *endpoint) bool { return other == e })
}

func (b *addressBook) find(kind string, addr core.Address) *endpoint {
	return b.taken[bookKey{kind, addr}]
}
