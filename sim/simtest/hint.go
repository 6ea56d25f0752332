package simtest

import (
	"fmt"
	"strings"
	"testing"

	"github.com/windtunnel/windtunnel/internal/simlib/vet"
	"github.com/windtunnel/windtunnel/sim"
)

// maxHints is the maximum number of hints that a failing test prints.
const maxHints = 5

// vetHints returns a line for each mistake that windtunnel vet finds in the code of a test, and that can cause the
// given symptom.
func vetHints(test string, symptom vet.Symptom) string {
	var b strings.Builder
	function, _, _ := strings.Cut(test, "/")
	mistakes := vet.Hints(".", function, symptom)
	for _, mistake := range mistakes[:min(len(mistakes), maxHints)] {
		fmt.Fprintf(&b, "hint: %v\n", mistake)
	}
	if more := len(mistakes) - maxHints; more > 0 {
		fmt.Fprintf(&b, "and %d more: run windtunnel vet\n", more)
	}
	return b.String()
}

// hintsFor returns the hints for the failure with a key. There are none unless its cause is a goroutine or a deadline
// that was created outside of the simulator.
func hintsFor(t testing.TB, key string) string {
	switch {
	case strings.HasPrefix(key, sim.KeyNoTask):
		return vetHints(t.Name(), vet.NoTask)
	case strings.HasPrefix(key, sim.KeyRealDeadline):
		return vetHints(t.Name(), vet.RealDeadline)
	}
	return ""
}
