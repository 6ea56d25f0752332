// Added to package msan by windtunnel: how C code sleeps in Go.

//go:build !msan

package msan

// #cgo LDFLAGS: -ldl -lpthread
import "C"

import "time"

//export windtunnelSleep
func windtunnelSleep(nanoseconds int64) { time.Sleep(time.Duration(nanoseconds)) }
