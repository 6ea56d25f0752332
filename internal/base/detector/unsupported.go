//go:build !(race && linux && (amd64 || arm64) && !go1.29)

package detector

import "errors"

// Supported is false: this build cannot control Go's race detector, so this file has only stubs.
const Supported = false

// Session cannot begin in this build. See session.go for what the names of this file mean.
type Session struct{}

// Begin fails.
func Begin(Config) (*Session, error) {
	return nil, errors.New("it needs Linux on amd64 or arm64, and Go 1.26 to 1.28")
}

// End does nothing.
func (*Session) End() {}

// Enter does nothing.
func (*Session) Enter() {}

// Leave does nothing.
func (*Session) Leave() {}

// Reports returns nothing.
func (*Session) Reports() ([]Report, error) { return nil, nil }

// Forward does nothing.
func (*Session) Forward(Report) {}

// HideGoroutine does nothing.
func HideGoroutine() (goroutine int) { return 0 }

// Visibility is empty.
type Visibility struct{}

// Hide does nothing.
func Hide() Visibility { return Visibility{} }

// Reveal does nothing.
func Reveal() Visibility { return Visibility{} }

// HideInternals does nothing.
func HideInternals() Visibility { return Visibility{} }

// Acquire does nothing.
func (Visibility) Acquire(*Edge) {}

// IsTask returns false.
func IsTask() bool { return false }

// Restore does nothing.
func (Visibility) Restore() {}

// Edge is empty.
type Edge struct{}

// Release does nothing.
func (*Edge) Release() {}

// Acquire does nothing.
func (*Edge) Acquire() {}
