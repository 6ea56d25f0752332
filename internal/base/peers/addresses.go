package peers

import (
	"cmp"
	"slices"
	"strings"
	"time"
)

const (
	// FallbackDelay is how long a dial waits for one address of a name before it also tries the next one.
	FallbackDelay = 300 * time.Millisecond
	// avoidFor is how long an address that has failed is tried last.
	avoidFor = 10 * time.Second
	// maxAddresses bounds the addresses that are remembered. Beyond it all are forgotten.
	maxAddresses = 4096
)

// Addresses decides in which order the addresses of a name are tried. Addresses have the form "ip:port", and times may
// come from any monotonic clock. The zero value is ready for use. It is not safe for concurrent use.
type Addresses struct {
	known map[string]addressState
	uses  uint64
}

type addressState struct {
	lastUse    uint64        // the value of Addresses.uses at the last use
	avoidUntil time.Duration // 0 unless the last attempt at the address has failed
}

// Order returns the addresses for one dial. The least recently used address comes first, so dials rotate through the
// addresses however the resolver shuffles them. Only addresses with the IP version of the resolver's first address
// rotate; the other version is a fallback.
func (a *Addresses) Order(resolved []string, now time.Duration) []string {
	if len(resolved) < 2 {
		return resolved
	}
	const preferred, fallback, avoided = 0, 1, 2
	rank := func(address string) int {
		switch {
		case now < a.known[address].avoidUntil:
			return avoided
		case SameFamily(address, resolved[0]):
			return preferred
		}
		return fallback
	}
	order := slices.Clone(resolved)
	slices.SortStableFunc(order, func(x, y string) int {
		return cmp.Or(cmp.Compare(rank(x), rank(y)), cmp.Compare(a.known[x].lastUse, a.known[y].lastUse))
	})
	if i := slices.IndexFunc(order, func(x string) bool { return rank(x) == fallback }); i > 1 {
		other := order[i] // Try this fallback second, because the preferred IP version may be broken as a whole.
		order = slices.Insert(slices.Delete(order, i, i+1), 1, other)
	}
	// If the first address has failed before, avoid it again, so that only one dial at a time finds out whether it has
	// recovered.
	a.Record(order[0], a.known[order[0]].avoidUntil == 0, now)
	return order
}

// Record notes whether an attempt to connect to an address has succeeded.
func (a *Addresses) Record(address string, connected bool, now time.Duration) {
	if a.known == nil || len(a.known) >= maxAddresses {
		a.known = map[string]addressState{}
	}
	a.uses++
	state := addressState{lastUse: a.uses}
	if !connected {
		state.avoidUntil = now + avoidFor
	}
	a.known[address] = state
}

// RetryFailed lets the addresses that have failed take their turns again. Call it if a working address is of no use,
// such as the address of a standby: the leader may be behind an address that has failed only for a moment.
func (a *Addresses) RetryFailed() {
	for address, state := range a.known {
		a.known[address] = addressState{lastUse: state.lastUse}
	}
}

// SameFamily reports whether two addresses have the same IP version.
func SameFamily(x, y string) bool { return strings.HasPrefix(x, "[") == strings.HasPrefix(y, "[") }
