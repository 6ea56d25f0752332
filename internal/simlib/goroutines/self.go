//go:build amd64 || arm64

package goroutines

// Self returns a number for the calling goroutine. The number may be reused after the goroutine has ended. Self takes a
// nanosecond, where runtime.Callers takes a microsecond.
func Self() uintptr
