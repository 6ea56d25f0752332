// Added to package msan by windtunnel: the runtime finds what it shares with time.c, before any init function.

//go:build cgo && !msan

package msan

import _ "unsafe"

//go:cgo_import_static windtunnel_time
//go:linkname sharedTime windtunnel_time
var sharedTime byte

//go:linkname seededCTime runtime.seededCTime
var seededCTime = &sharedTime
