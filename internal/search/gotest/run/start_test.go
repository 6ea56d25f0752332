package run

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// The start of a run is its package initialization and TestMain. Most runs of a search have the common start, with a
// fixed seed. One in ownStartEvery has its own start, which follows the run's seed.
func TestLaterSeedsMostlyShareOnePackageInitialization(t *testing.T) {
	test := Test{CommonStarts: true, Profile: Profile{Programs: true, start: Start{Shareable: true}}}
	own, environments := 0, map[string]bool{}
	for seed := range uint64(20 * ownStartEvery) {
		o := Options{Chooser: choice.NewSeeded(seed)}
		p := test.process(o)
		if !p.Sharing.CommonStart {
			own++
			continue
		}
		// Runs that share a start begin with the same environment. Its first variable is later replaced by
		// Sharing.Variable, which tells package sim/ops what to do in this run.
		require.Len(t, p.Sharing.Variable, len(p.Env[0]))
		require.Equal(t, test.work(p.Seed, Play{}).Variable(), strings.TrimSpace(p.Sharing.Variable))
		environments[p.Env[0]] = true

		old, cluster, verified := test, test, test
		// Earlier versions of the simulation, clusters, and tests without CommonStarts never share a start.
		old.model, cluster.Cluster, verified.CommonStarts = thirdModel, true, false
		for _, other := range []Test{old, cluster, verified} {
			require.False(t, other.process(o).Sharing.CommonStart)
		}
	}
	require.InDelta(t, 20, own, 12)
	require.Len(t, environments, 1)
}

// Failure files store the keys of these choices, so the keys must not change.
func TestAReplayInitializesPackagesAsRecorded(t *testing.T) {
	choices := explore.Choices{"seed program 0": 5, "config common-start 0": 1}
	require.True(t, Test{}.process(Options{Chooser: choice.NewReplayer(choices, nil)}).Sharing.CommonStart)
	require.False(t, MayNeedOwnStart(choices))
	require.False(t, MayNeedOwnStart(nil))
	require.True(t, MayNeedOwnStart(explore.Choices{"seed program 0": 5}))
	require.True(t, MayNeedOwnStart(explore.Choices{"config time-of-day 0": 1}))
}

func TestInitializationWithRandomNumbersVariesMoreOften(t *testing.T) {
	test, own := Test{CommonStarts: true, Profile: Profile{start: Start{Shareable: true, Random: true}}}, 0
	for seed := range uint64(400) {
		if !test.process(Options{Chooser: choice.NewSeeded(seed)}).Sharing.CommonStart {
			own++
		}
	}
	require.InDelta(t, 200, own, 40)
	require.EqualValues(t, ownStartEvery, Start{Shareable: true, Random: true, Costly: true}.SeedsPerOwnStart())
}
