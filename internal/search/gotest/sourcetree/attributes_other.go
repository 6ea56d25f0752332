//go:build !linux && !darwin

package sourcetree

import "io/fs"

// On these systems, a copy of the repository keeps neither hard links nor extended attributes.

func inodeOf(fs.FileInfo) (_ inode, ok bool) { return inode{}, false }

func copyExtended(_, _ string) {}
