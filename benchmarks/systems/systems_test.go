package systems

import (
	"testing"

	"github.com/windtunnel/windtunnel/sim/simtest"
)

// The clients check their results. To profile a system, add -run with its name, -sim.seeds and -cpuprofile.
func TestSystemsWorkInAWorld(t *testing.T) {
	for _, s := range All() {
		t.Run(s.Name, func(t *testing.T) {
			// Raft draws its election timeouts from crypto/rand.
			simtest.CheckWith(t, simtest.Options{Seeds: 20, SeedCryptoRand: true}, s.Simulate)
		})
	}
}

func TestSystemsWorkInABubble(t *testing.T) {
	for _, s := range All() {
		t.Run(s.Name, s.InBubble)
	}
}
