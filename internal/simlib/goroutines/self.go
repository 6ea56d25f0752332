//go:build amd64 || arm64

package goroutines

// Self returns a number for the calling goroutine. A later goroutine may get the number of one that has ended. It takes
// a nanosecond, where runtime.Callers takes a microsecond.
func Self() uintptr
