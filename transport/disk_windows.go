package transport

import (
	"os"
	"path/filepath"
)

// openFile opens a file so that it can still be renamed and removed. A Root allows that, and os.OpenFile does not.
func openFile(path string, flags int) (*os.File, error) {
	root, err := os.OpenRoot(filepath.Dir(path))
	if err != nil {
		return nil, err
	}
	defer root.Close()
	return root.OpenFile(filepath.Base(path), flags, 0o600)
}

// renameFile renames a file within its folder. Unlike os.Rename, a Root can replace an open file on NTFS.
func renameFile(from, to string) error {
	root, err := os.OpenRoot(filepath.Dir(from))
	if err != nil {
		return err
	}
	defer root.Close()
	return root.Rename(filepath.Base(from), filepath.Base(to))
}
