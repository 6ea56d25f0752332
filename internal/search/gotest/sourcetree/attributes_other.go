//go:build !linux && !darwin

package sourcetree

import "io/fs"

// Here, a copy has neither hard links nor extended attributes.

func inodeOf(fs.FileInfo) (_ inode, ok bool) { return inode{}, false }

func copyExtended(_, _ string) {}
