package firewall

// Confined is the environment variable of a command that package confine has changed. A Firewall replaces it by
// supervised, and then decides on the calls that the launcher cannot judge by their paths. It also names refusals.
const (
	Confined = "WINDTUNNEL_CONFINED=alone"
	// Repeats, before Confined in that environment, says that an earlier command has made the same calls. The
	// refusals of Landlock are then not named, which spares each change of a file its round trip to the Firewall.
	Repeats    = "WINDTUNNEL_CONFINED=repeats"
	supervised = "WINDTUNNEL_CONFINED=supervised"
)
