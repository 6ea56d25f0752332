// Added to package msan by windtunnel: links time.c's clock state to the runtime, before any init function runs.

//go:build cgo && !msan

package msan

import _ "unsafe"

//go:cgo_import_static windtunnel_time
//go:linkname sharedTime windtunnel_time
var sharedTime byte

//go:linkname seededCTime runtime.seededCTime
var seededCTime = &sharedTime
