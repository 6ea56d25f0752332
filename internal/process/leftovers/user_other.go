//go:build !unix

package leftovers

import "io/fs"

// isOurs reports whether a file in the temporary folder belongs to this user. That is always so here, because each user
// has a temporary folder of their own.
func isOurs(fs.FileInfo) bool { return true }
