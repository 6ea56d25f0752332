//go:build !windows

package memfile

import "os"

// allowHoles does nothing: only on Windows must a file be marked as sparse.
func allowHoles(*os.File) {}
