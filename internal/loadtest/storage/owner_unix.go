//go:build unix

package storage

import (
	"errors"
	"io/fs"
	"os"
	"syscall"
)

// copyOwner gives the new file at to the same user and group as the file at from.
func copyOwner(from, to string) error {
	info, err := os.Stat(from)
	if err != nil {
		return err
	}
	owner := info.Sys().(*syscall.Stat_t)
	err = os.Lchown(to, int(owner.Uid), int(owner.Gid))
	if errors.Is(err, fs.ErrPermission) && int(owner.Uid) == os.Geteuid() {
		return nil // only the group differs, and it has no access to the new file
	}
	return err
}
