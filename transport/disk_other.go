//go:build !windows

package transport

import "os"

// openFile and renameFile need special care only on Windows: see disk_windows.go.
func openFile(path string, flags int) (*os.File, error) { return os.OpenFile(path, flags, 0o600) }

func renameFile(from, to string) error { return os.Rename(from, to) }
