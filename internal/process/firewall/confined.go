package firewall

// These environment entries are read by the launcher of package confine, a small program that restricts itself with
// Landlock and seccomp, and then executes a command.
const (
	// Confined is the entry that package confine gives to a command.
	Confined = "WINDTUNNEL_CONFINED=alone"
	// Repeats, if it precedes Confined in a command's environment, says that an earlier command has made the same
	// system calls. The Firewall then does not report what Landlock refuses, which saves a round trip for each change
	// of a file.
	Repeats = "WINDTUNNEL_CONFINED=repeats"
	// supervised replaces Confined if the command runs under a Firewall. The launcher then leaves the system calls
	// whose paths it cannot check to the Firewall, which also reports refusals.
	supervised = "WINDTUNNEL_CONFINED=supervised"
)
