package flakes

import (
	"flag"
	"math/rand/v2"
	"sync"
	"testing"
)

// isPlain stands for whatever the simulation lacks.
func isPlain() bool { return flag.Lookup("test.fullpath").Value.String() == "true" }

func TestOnlyPlain(t *testing.T) {
	if !isPlain() {
		t.Skip()
	}
	t.Log("drawing")
	if isUnlucky() {
		t.Error("unlucky")
	}
	t.Log("drawn")
}

func TestDataRace(t *testing.T) {
	n := 0
	var both sync.WaitGroup
	both.Go(func() { n++ })
	n++
	both.Wait()
}

var registered bool

func TestRegisters(t *testing.T) {
	if registered {
		t.Fatal("registered twice")
	}
	registered = true
}

func TestAfterAnother(t *testing.T) {
	if registered && rand.IntN(3) == 0 {
		t.Fatal("disturbed")
	}
}

func isUnlucky() bool { return rand.IntN(2) == 0 }
