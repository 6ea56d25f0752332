//go:build !unix

package leftovers

import "io/fs"

// isOurs reports true, because each user has a temporary folder of their own.
func isOurs(fs.FileInfo) bool { return true }
