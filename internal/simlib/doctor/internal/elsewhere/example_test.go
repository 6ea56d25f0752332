package elsewhere_test

import (
	"fmt"

	"github.com/windtunnel/windtunnel/internal/simlib/doctor/internal/elsewhere"
)

// Package elsewhere gives the tests of package doctor a source of nondeterminism in another package: no seed determines
// the value of Jitter.
func Example() {
	fmt.Println(elsewhere.Jitter() < 1_000_000_000)
	// Output: true
}
