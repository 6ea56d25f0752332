package elsewhere_test

import (
	"fmt"

	"github.com/windtunnel/windtunnel/internal/simlib/doctor/internal/elsewhere"
)

// Another package returns a value that no seed determines.
func Example() {
	fmt.Println(elsewhere.Jitter() < 1_000_000_000)
	// Output: true
}
