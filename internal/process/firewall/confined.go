package firewall

// Confined is the environment entry that package confine gives to a command. A Firewall replaces it by the entry
// supervised. The launcher cannot check the paths of some calls, and then leaves these calls to the Firewall, which
// also reports refusals.
const (
	Confined = "WINDTUNNEL_CONFINED=alone"
	// Repeats, if it precedes Confined in a command's environment, says that an earlier command has made the same
	// calls. The Firewall then does not report what Landlock refuses, which saves a round trip for each change of a
	// file.
	Repeats    = "WINDTUNNEL_CONFINED=repeats"
	supervised = "WINDTUNNEL_CONFINED=supervised"
)
