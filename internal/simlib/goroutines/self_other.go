//go:build !amd64 && !arm64

package goroutines

import (
	"runtime"
	"strconv"
)

// Self returns a number for the calling goroutine.
func Self() uintptr {
	var header [32]byte
	id, _ := strconv.Atoi(parse(string(header[:runtime.Stack(header[:], false)])).id) // The runtime wrote a number.
	return uintptr(id)
}
