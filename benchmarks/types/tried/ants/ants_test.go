// Package ants has a test of its own, because the module starts goroutines when a program loads it.
package ants

import (
	"testing"

	"github.com/panjf2000/ants/v2"

	"github.com/windtunnel/windtunnel/sim/ops"
)

func TestAnts(t *testing.T) {
	ops.Check(t, func() *ants.Pool {
		p, err := ants.NewPool(2)
		if err != nil {
			t.Fatal(err)
		}
		return p
	},
		(*ants.Pool).Submit, (*ants.Pool).Tune, (*ants.Pool).Running, (*ants.Pool).Reboot,
		(*ants.Pool).ReleaseTimeout, ops.Last((*ants.Pool).Release), ops.AnyResult()) // Last: called at most once
}
