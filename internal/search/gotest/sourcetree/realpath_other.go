//go:build !darwin && !windows

package sourcetree

import "path/filepath"

// realPath returns the path of an existing file without symbolic links. Package firewall and the overlay's guard
// against writes record changed files under this path.
func realPath(path string) (string, error) { return filepath.EvalSymlinks(path) }
