package gotool

import (
	"fmt"
	"slices"
)

// Unbuildable returns the replacement for a file that must be instrumented, but that go/parser has refused. If the file
// has a syntax error, the compiler reports that as usual. If it has the syntax of a newer Go, the compiler reports the
// added line, so the file is never built without its instrumentation. Packages that do not need it are unaffected.
func Unbuildable(text []byte, refusal error) []byte {
	return fmt.Appendf(slices.Clone(text), "\nvar _ int = %q\n", fmt.Sprintf(
		"windtunnel cannot instrument this file (%v): run go install for windtunnel again, with this Go", refusal))
}
