// Package effort keeps go test ./... short.
//
// With WINDTUNNEL_LONG=1, which CI and the Makefile set, tests try more cases, and those run that take seconds. A
// mutant that names a test may need that, too. Tests that need other programs, or compile some, have flags and steps of
// their own in .ci/run. A test file that alone imports a large library has the build tag "long".
//
//simvet:outside it reads the environment of a test
package effort

import (
	"os"
	"testing"
)

const variable = "WINDTUNNEL_LONG"

func isLong() bool { return os.Getenv(variable) != "" }

// Of returns how many cases a test tries, or whether it tries some.
func Of[N ~int | ~uint64 | ~bool](short, long N) N {
	if isLong() {
		return long
	}
	return short
}

// Long skips a test in a short run.
func Long(t *testing.T) {
	t.Helper()
	if !isLong() {
		t.Skip("set " + variable + "=1 to run it")
	}
}
