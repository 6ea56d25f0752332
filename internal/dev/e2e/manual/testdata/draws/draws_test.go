package main

import (
	"math/rand/v2"
	"testing"

	"github.com/windtunnel/windtunnel/sim/cluster"
)

// This test runs in a copy of examples/shop. It fails with the random numbers that a check leaves to its functions.
func TestDraws(t *testing.T) {
	draw := func() []int { return []int{rand.N(1000), rand.N(1000), rand.N(1000)} }
	var first []int
	cluster.RetrySafety(t, func(c *cluster.Cluster) *cluster.Postgres {
		first = draw()
		return c.Postgres("db", schema...)
	}, cluster.Request{Send: func() (string, error) {
		t.Fatal(first, draw())
		return "", nil
	}})
}
