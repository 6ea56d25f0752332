// Added to package maphash by windtunnel: what it needs of the seeded scheduler in package runtime.

package maphash

import _ "unsafe"

//go:linkname seededNoteDraw runtime.seededNoteDraw
func seededNoteDraw() // notes that the program has drawn a random number
