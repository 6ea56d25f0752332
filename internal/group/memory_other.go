//go:build !linux

package group

import (
	"errors"
	"os"
)

var errNoLinux = errors.New("shared memory needs Linux")

func createMemoryFile(string) (*os.File, error) { return nil, errNoLinux }
func mapFile(*os.File, int) ([]byte, error)     { return nil, errNoLinux }
func unmap([]byte)                              {}
