// Added to package msan by windtunnel: a function that C code calls to sleep with Go's time.Sleep.

//go:build !msan

package msan

// #cgo LDFLAGS: -ldl -lpthread
import "C"

import "time"

//export windtunnelSleep
func windtunnelSleep(nanoseconds int64) { time.Sleep(time.Duration(nanoseconds)) }
