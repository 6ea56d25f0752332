package simtest

import (
	"fmt"
	"sync"
	"testing"

	"github.com/windtunnel/windtunnel/internal/simlib/vet"
)

// maxHints is the maximum number of mistakes that a test names.
const maxHints = 5

// mistakesHere examines the folder of the test once, although each scenario of a suite asks.
var mistakesHere = sync.OnceValue(func() []vet.Finding { return vet.Quick(".") })

// hint prints the sources of nondeterminism, such as native timers, in the tasks of the test's folder. They may explain
// why a run passes, fails or cannot be repeated.
func hint(t *testing.T) {
	t.Helper()
	mistakes := mistakesHere()
	for i, mistake := range mistakes {
		if i == maxHints {
			fmt.Fprintf(t.Output(), "and %d more: run windtunnel vet\n", len(mistakes)-i)
			return
		}
		fmt.Fprintf(t.Output(), "hint: %v\n", mistake)
	}
}
