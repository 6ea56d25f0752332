//go:build !darwin && !windows

package sourcetree

import "path/filepath"

// realPath returns the path of an existing file in the form in which the firewall, or the overlay's guard against
// writes, sees it.
func realPath(path string) (string, error) { return filepath.EvalSymlinks(path) }
