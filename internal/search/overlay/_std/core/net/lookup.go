// Added to package net by windtunnel: a simulated test looks up no DNS names, unless the run allows other machines.

package net

import (
	_ "unsafe"
)

//go:linkname seededIsIsolated runtime.seededIsIsolated
func seededIsIsolated() bool

// memoryKnown resolves localhost for the simulated network, which is in memory. It returns nil for other names.
func memoryKnown(network, host string) []IPAddr {
	if !seededInBubble() || !memoryIsLocalhost(host) { // seededInBubble: the goroutine runs in the simulation
		return nil
	}
	switch network {
	case "ip4":
		return []IPAddr{{IP: IPv4(127, 0, 0, 1)}}
	case "ip6":
		return []IPAddr{{IP: IPv6loopback}}
	}
	return []IPAddr{{IP: IPv4(127, 0, 0, 1)}, {IP: IPv6loopback}}
}

func memoryIsLocalhost(name string) bool {
	return stringsEqualFold(name, "localhost") || stringsEqualFold(name, "localhost.")
}

// memoryAllowsLookup reports whether a simulated test may look up a name.
//
//go:linkname memoryAllowsLookup
func memoryAllowsLookup(name string) bool {
	return memoryIsLocalhost(name) || ParseIP(name).IsLoopback()
}

// memoryRefuseLookup returns the error for a look-up that the run does not allow. A resolver with a custom Dial is
// allowed, since it can query the test's own DNS server.
func (r *Resolver) memoryRefuseLookup(name string) error {
	if !seededInBubble() && !seededIsIsolated() || memoryAllowsLookup(name) || r.preferGo() && r.Dial != nil ||
		seededAllowsOutside() {
		return nil
	}
	seededNote("refused look-up of " + name)
	refused := newDNSError(errNoSuchHost, name, "")
	refused.Err += memoryRefusedBy
	return refused
}
