package records

import "runtime"

// patchedRuntime has the methods that the overlay adds to runtime.Frames.
type patchedRuntime interface {
	SeededRecord(kind uint64, name, text string)
	SeededSteps() int
	SeededExempt(exempt bool)
}

// patched is nil in a program that was built without the overlay.
var patched, _ = any((*runtime.Frames)(nil)).(patchedRuntime)

// Supported reports whether this program was built with an overlay that keeps records.
func Supported() bool { return patched != nil }

// Send records an entry of this kind. It does nothing in an ordinary run.
func (k Kind) Send(name, text string) {
	if patched != nil {
		patched.SeededRecord(uint64(k), name, text)
	}
}

// Write sends text as one entry, so that a Kind is an io.Writer.
func (k Kind) Write(text []byte) (int, error) {
	k.Send("", string(text))
	return len(text), nil
}

// Exempt sets whether the calling goroutine, and the goroutines that it starts, are exempt from delays.
func Exempt(exempt bool) {
	if patched != nil {
		patched.SeededExempt(exempt)
	}
}

// Steps returns how often a goroutine has been picked to run, or 0 in an ordinary run.
func Steps() int {
	if patched == nil {
		return 0
	}
	return patched.SeededSteps()
}
