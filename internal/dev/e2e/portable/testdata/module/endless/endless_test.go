// Package endless has tests that never end.
package endless

import (
	"testing"
	"time"
)

func TestSpins(t *testing.T) {
	for {
	}
}

func TestSleeps(t *testing.T) { time.Sleep(time.Hour) }
