package parallel

import (
	"sync/atomic"
	"testing"
)

var mode atomic.Int64

func TestLeft(t *testing.T) {
	t.Parallel()
	mode.Store(1)
	if mode.Load() != 1 {
		t.Fatal("another test has changed the mode")
	}
}

func TestSequential(t *testing.T) {}

func TestRight(t *testing.T) {
	t.Parallel()
	mode.Store(2)
}
