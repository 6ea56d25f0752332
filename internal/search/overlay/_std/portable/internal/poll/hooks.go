// Added to package poll by windtunnel: the scheduling points that opening a file has on Linux.

package poll

import _ "unsafe"

//go:linkname seededInBubble runtime.seededInBubble
func seededInBubble() bool

// SeededAsOnLinux initializes the poller when a file is opened that Go registers with the poller only on Linux. The run
// then passes the same points on every system.
func SeededAsOnLinux() {
	if seededInBubble() {
		serverInit.Do(runtime_pollServerInit)
	}
}
