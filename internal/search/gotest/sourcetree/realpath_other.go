//go:build !darwin && !windows

package sourcetree

import "path/filepath"

// realPath returns the path of an existing file in the form in which the firewall and the guard learn it.
func realPath(path string) (string, error) { return filepath.EvalSymlinks(path) }
