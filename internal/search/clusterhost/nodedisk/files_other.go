//go:build !linux

package nodedisk

import (
	"errors"
	"io"
	"io/fs"
)

// identify and the rest of this file are stubs that let the package compile on other systems. The Linux versions
// document them.
func identify(fs.FileInfo) (device, number, mode uint64) { return 0, 0, 0 }

func makeSpecial(string, uint64) error { return errors.ErrUnsupported }

func setModified(string, int64) error { return errors.ErrUnsupported }

func setExtended(string, string, []byte) error { return errors.ErrUnsupported }

func hasExtended(string) bool { return true }

// takeOver would give a file to the user and the group of this process.
func takeOver(string, fs.FileInfo) error { return errors.ErrUnsupported }

const (
	seekData = io.SeekStart
	seekHole = io.SeekEnd
)
