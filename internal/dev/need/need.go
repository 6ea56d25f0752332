// Package need is how a test says what it needs: time, a compiler, an installed program, or an operating system.
//
// The variable WINDTUNNEL_EFFORT selects a level. Each level includes those before it.
//
//	quick    the default, which needs only Go
//	long     more cases, and the tests that take seconds
//	system   the tests that compile programs, start servers, or measure real time; CI goes up to here
//	full     the searches of hours, and the measurements for the manual
//
// A test whose program is not installed skips itself. In CI it fails, unless the level is quick. A test file that alone
// imports a large library has the build tag "long".
//
//simvet:outside it reads the environment of a test
package need

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"testing"
)

const (
	effortVariable = "WINDTUNNEL_EFFORT"
	// deferredVariable names a file that gets a line for each test that has skipped itself for the level system, for a
	// program or for root. CI runs exactly these tests afterwards, so it needs no list of them.
	deferredVariable = "WINDTUNNEL_DEFERRED"
)

type level int

const (
	quick level = iota
	long
	system
	full
)

var levelNames = []string{"quick", "long", "system", "full"}

// packageFolder is read before a test can change the working directory.
var packageFolder, _ = os.Getwd()

func effort() level {
	name := os.Getenv(effortVariable)
	index := slices.Index(levelNames, name)
	if index < 0 && name != "" {
		panic(fmt.Sprintf("%s is %q; it must be one of %v", effortVariable, name, levelNames))
	}
	return max(quick, level(index))
}

func skipBelow(t testing.TB, l level) {
	t.Helper()
	if effort() < l {
		t.Skipf("set %s=%s to run it", effortVariable, levelNames[l])
	}
}

// Of returns the first value at the level quick, and the second at all others.
func Of[T any](atQuick, atLong T) T {
	if effort() >= long {
		return atLong
	}
	return atQuick
}

// AtFull returns the second value at the level full, and the first at all others.
func AtFull[T any](usual, atFull T) T {
	if effort() == full {
		return atFull
	}
	return usual
}

// Long marks a test that takes seconds.
func Long(t testing.TB) {
	t.Helper()
	skipBelow(t, long)
}

// Full marks a test that takes too long for every change, or that only measures.
func Full(t testing.TB) {
	t.Helper()
	skipBelow(t, full)
}

// Compiler marks a test that compiles Go programs, or the standard library with the overlay. Its level is system.
func Compiler(t testing.TB) {
	t.Helper()
	skipBelowSystem(t)
}

// RealTime marks a test whose processes must keep up with the real clock. Its level is system. Call it in the test
// function itself: CI finds the call there, and gives the test priority over all other work.
func RealTime(t testing.TB) {
	t.Helper()
	skipBelowSystem(t)
}

// Nightly marks a test of the level system that takes many CPU seconds, so that CI runs it only at night. Call it
// first. Keep a cheaper test of the same feature for each change.
func Nightly(t testing.TB) {
	t.Helper()
	skipBelow(t, system)
}

func skipBelowSystem(t testing.TB) {
	t.Helper()
	deferIf(t, effort() < system)
	skipBelow(t, system)
}

// deferIf leaves a test that cannot run here to a later step, if CI has asked for that. It reports whether it has. The
// caller skips the test.
func deferIf(t testing.TB, cannotRun bool) bool {
	t.Helper()
	path := os.Getenv(deferredVariable)
	if !cannotRun || path == "" {
		return false
	}
	if err := appendLine(path, packageFolder+"\t"+t.Name()); err != nil {
		t.Fatalf("defer the test: %v", err)
	}
	return true
}

func appendLine(path, line string) error {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	defer file.Close()
	_, err = fmt.Fprintln(file, line)
	return err
}

// Root marks a test that needs the rights of root.
func Root(t testing.TB) {
	t.Helper()
	deferIf(t, os.Geteuid() != 0)
	if os.Geteuid() != 0 {
		t.Skipf("it needs the rights of root")
	}
}

// NoRaceDetector skips a test under -race. It is for long computations that run one goroutine at a time, where the
// detector can find nothing.
func NoRaceDetector(t testing.TB) {
	t.Helper()
	if RaceDetector {
		t.Skipf("it runs only without -race")
	}
}

// Arguments marks a test that another test starts as a process. It returns the arguments after the flags of that
// process, and skips the test if there are none.
func Arguments(t testing.TB) []string {
	t.Helper()
	if flag.NArg() == 0 {
		t.Skipf("another test starts it, with arguments")
	}
	return flag.Args()
}
