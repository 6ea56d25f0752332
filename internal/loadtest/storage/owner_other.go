//go:build !unix

package storage

// copyOwner does nothing: a new file inherits the access rights of its folder.
func copyOwner(_, _ string) error { return nil }
