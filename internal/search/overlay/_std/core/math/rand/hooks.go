// Added to package rand by windtunnel: what it needs of the seeded scheduler in package runtime.

package rand

import _ "unsafe"

//go:linkname seededNoteSeed runtime.seededNoteSeed
func seededNoteSeed()
