//go:build !windows

package memfile

import "os"

func allowHoles(*os.File) {}
