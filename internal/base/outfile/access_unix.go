//go:build unix

package outfile

import (
	"io/fs"
	"os"
	"syscall"
)

// keepAccess gives the temporary file draft the permissions and, if this process may set it, the owner of the file that
// it will replace.
func keepAccess(draft *os.File, old fs.FileInfo) error {
	if owner, ok := old.Sys().(*syscall.Stat_t); ok {
		_ = draft.Chown(int(owner.Uid), int(owner.Gid)) // fails unless root
	}
	return draft.Chmod(old.Mode().Perm())
}
