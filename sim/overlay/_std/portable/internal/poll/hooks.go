// Added to package poll by windtunnel: the points that opening a file has on Linux.

package poll

import _ "unsafe"

//go:linkname seededInBubble runtime.seededInBubble
func seededInBubble() bool

// SeededAsOnLinux is called for a file that only Linux offers to the poller.
func SeededAsOnLinux() {
	if seededInBubble() {
		serverInit.Do(runtime_pollServerInit)
	}
}
