package simtest_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/simtest"
)

// sleepRandomly sleeps for a time that depends on crypto/rand, both directly and through ecdsa.GenerateKey. It returns
// that time.
func sleepRandomly(r *check.Run) (slept time.Duration) {
	w := r.World(sim.Config{})
	w.Workload(w.AddNode("n1", nil), "sleep", func(env core.Env) {
		key, err := ecdsa.GenerateKey(elliptic.P256(), nil)
		require.NoError(r, err)
		secret, err := key.Bytes()
		require.NoError(r, err)
		slept = time.Duration(secret[0])<<8 + time.Duration(rand.Text()[0])
		_ = env.Sleep(env.Context(), slept)
	})
	w.Run()
	return slept
}

func TestCryptoRandFollowsTheSeedOnlyInTheTestThatAsks(t *testing.T) {
	original, lengths := rand.Reader, map[time.Duration]bool{}
	t.Run("asks", func(t *testing.T) {
		// Every seed runs twice (TwinEvery), and two seeds also run in another process (Elsewhere).
		options := simtest.Options{SeedCryptoRand: true, Seeds: 20, TwinEvery: 1, Elsewhere: 2}
		simtest.CheckWith(t, options, func(r *check.Run) { lengths[sleepRandomly(r)] = true })
	})
	require.InDelta(t, 18, len(lengths), 2, "one for each seed, not for each run")
	require.Equal(t, original, rand.Reader)
	simtest.CheckWith(t, simtest.Options{Seeds: 1}, func(r *check.Run) { require.Equal(r, original, rand.Reader) })
}

// This test does nothing, unless one of the tests below runs it in a child process.
func TestFixtureCryptoRand(t *testing.T) {
	if !fixture("crypto") {
		return
	}
	if fixture("parallel") {
		t.Parallel()
	}
	simtest.CheckWith(t, simtest.Options{SeedCryptoRand: true}, func(r *check.Run) {
		require.Less(r, sleepRandomly(r), time.Duration(240<<8))
	})
}

func TestAFailureWithSeededCryptoRandReplays(t *testing.T) {
	folder := module(t)
	output, passed := goTest(t, folder, "crypto", "-test.run=^TestFixtureCryptoRand$", "-sim.out=found")
	require.False(t, passed)
	require.Contains(t, output, "crypto/rand draws other random numbers")
	file := theOnlyFile(t, filepath.Join(folder, "found"))
	output, _ = goTest(t, folder, "crypto", "-test.run=^TestFixtureCryptoRand$", "-sim.replay="+file)
	require.Contains(t, output, "replayed: identical\n")
}

func TestAParallelTestCannotSeedCryptoRand(t *testing.T) {
	output, passed := goTest(t, module(t), "crypto,parallel", "-test.run=^TestFixtureCryptoRand$")
	require.False(t, passed)
	require.Contains(t, output, "neither the test nor its parents may call t.Parallel")
	require.NotContains(t, output, "goroutine ")
}
