package firewall

import "slices"

// Confined is the environment variable of a command that package confine has changed. A Firewall replaces it by
// supervised, and then decides on the calls that the launcher cannot judge by their paths. It also names refusals.
const (
	Confined   = "WINDTUNNEL_CONFINED=alone"
	supervised = "WINDTUNNEL_CONFINED=supervised"
)

// IsConfined reports whether an environment belongs to a confined command.
func IsConfined(env []string) bool {
	return slices.Contains(env, Confined) || slices.Contains(env, supervised)
}
