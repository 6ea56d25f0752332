//go:build !linux && !darwin

package sourcetree

import "io/fs"

// On these systems, a copy of the repository keeps neither hard links nor extended attributes.

func inodeOf(fs.FileInfo) (_ inode, ok bool) { return inode{}, false }

// copyExtended would copy the extended attributes of one file to another.
func copyExtended(_, _ string) {}
