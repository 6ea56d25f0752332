package firewall

// Confined is the environment variable of a command that package confine has changed. A Firewall replaces it by
// supervised, and then decides on the calls that the launcher cannot judge by their paths. It also names refusals.
const (
	Confined   = "WINDTUNNEL_CONFINED=alone"
	supervised = "WINDTUNNEL_CONFINED=supervised"
)
