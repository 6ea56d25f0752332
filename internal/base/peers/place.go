package peers

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strings"
)

// Place is where an endpoint listens. Only one process at a time can hold a port of a network stack, so a new process
// with the same place ID proves that the old process has ended. Equal names alone prove nothing: cloned machines share
// a host name, and so do a pod and its replacement.
type Place struct {
	Stack      string // identifies the running kernel and the network namespace; empty if they are not known
	Address    string // the address to which the endpoint is bound
	Host, Node string // the names of the machine and of the node
	Endpoint   uint64 // the endpoint's random number
}

// ID returns the identifier of the place. Without a Stack, no other endpoint has it.
func (p Place) ID() string {
	if p.Stack != "" {
		p.Endpoint = 0
	}
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %q %q %q %d", p.Stack, p.Address, p.Host, p.Node, p.Endpoint))
	return hex.EncodeToString(sum[:16])
}

// ProvesEnd reports whether a new process at place proves that the process at the place earlier has ended. Managers of
// earlier releases identify their places as "HOSTNAME ADDRESS", which proves nothing.
func ProvesEnd(place, earlier string) bool { return place == earlier && !strings.Contains(place, " ") }
