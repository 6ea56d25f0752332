package simtest

import (
	"crypto/rand"
	"sync"
	"testing"
	"testing/cryptotest"

	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// borrowCryptoRand lets the runs of t seed crypto/rand, and restores it when t ends. It fails t if other tests could
// run meanwhile: they would get the seeded bytes, too.
func borrowCryptoRand(t *testing.T) {
	t.Helper()
	defer func() {
		if p := recover(); p != nil {
			t.Fatalf("simtest: Options.SeedCryptoRand changes crypto/rand for the whole process, so neither the test "+
				"nor its parents may call t.Parallel (%v)", p)
		}
	}()
	cryptotest.SetGlobalRandom(t, 0)
}

// withSeededCryptoRand returns a body that first seeds crypto/rand by a choice of its run. Call borrowCryptoRand first.
func withSeededCryptoRand(body func(*check.Run)) func(*check.Run) {
	return func(r *check.Run) {
		// The cleanup of borrowCryptoRand restores everything. The real T would keep another cleanup for each run.
		cryptotest.SetGlobalRandom(new(testing.T), check.DrawSeed(r, "crypto/rand"))
		body(r)
	}
}

// withSeededKeys returns a body for the control runs of the flag -sim.doctor, whose process replaces rand.Reader. The
// body also seeds the functions that ignore that reader, such as ecdsa.GenerateKey. Each run uses the next of the
// seeds.
func withSeededKeys(body explore.Body, seeds []uint64) explore.Body {
	return func(chooser choice.Chooser, keep bool) explore.Outcome { // keep asks for the run's trace and logs.
		if len(seeds) > 0 {
			reader := rand.Reader
			cryptotest.SetGlobalRandom(new(testing.T), seeds[0])
			rand.Reader, seeds = reader, seeds[1:]
		}
		return body(chooser, keep)
	}
}

// oneAtATime returns a scenario whose runs hold a lock. Shrinking and replays would otherwise use all cores.
func oneAtATime(scenario explore.Scenario, lock *sync.Mutex) explore.Scenario {
	body := scenario.Body
	scenario.Body = func(chooser choice.Chooser, keep bool) explore.Outcome {
		lock.Lock()
		defer lock.Unlock()
		return body(chooser, keep)
	}
	return scenario
}
