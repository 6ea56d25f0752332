//go:build unix

package leftovers

import (
	"io/fs"
	"os"
	"syscall"
)

// isOurs reports whether a file belongs to the user of this process. This package removes what an ended process has
// left behind, as identified by a marker folder in /tmp. Any user can create such a folder there, so its owner must be
// checked.
func isOurs(info fs.FileInfo) bool {
	stat, ok := info.Sys().(*syscall.Stat_t)
	return ok && int(stat.Uid) == os.Geteuid()
}
