//go:build !linux

package memfile

import (
	"errors"
	"os"
)

var errNoLinux = errors.New("shared memory needs Linux")

func create(string) (*os.File, error)       { return nil, errNoLinux }
func mapFile(*os.File, int) ([]byte, error) { return nil, errNoLinux }
func unmap([]byte)                          {}
