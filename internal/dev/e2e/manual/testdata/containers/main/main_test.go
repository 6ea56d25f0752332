package main

import (
	"log"
	"testing"

	"example.com/containers"
)

func TestMain(m *testing.M) {
	if _, err := containers.Start("redis"); err != nil {
		log.Fatal(err)
	}
	m.Run()
}

// TestCount fails if a fault hits it.
func TestCount(t *testing.T) {
	for range 20 {
		if _, err := containers.Ask("7000", "INCR n"); err != nil {
			t.Fatal(err)
		}
	}
}
