//go:build !windows

package live

import "os"

// supportsEscapes reports whether a terminal interprets escape sequences.
func supportsEscapes(*os.File) bool { return true }
