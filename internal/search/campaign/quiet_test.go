package campaign_test

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/search/campaign"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// preferNovel returns how many of 3,000 runs Quiet.PreferNovel gives to each of ten scenarios. The last scenario
// reaches a new call site in every fifth run, until it has reached as many as sites. A scenario ends ("is quiet") after
// limit runs without anything new; with 0, it never ends.
func preferNovel(limit, sites int) (runs [10]int) {
	var (
		scenarios []explore.Scenario
		open      []int
	)
	for i := range runs {
		scenarios, open = append(scenarios, explore.Scenario{Name: strconv.Itoa(i)}), append(open, i)
	}
	quiet := campaign.NewQuiet(scenarios, limit)
	for range 3000 {
		i := quiet.PreferNovel(open)
		if i < 0 {
			break
		}
		ran := explore.Ran{Scenario: scenarios[i].Name}
		if i == len(runs)-1 && runs[i]%5 == 0 {
			ran.Outcome.SiteFaults = []explore.Branch{{Point: strconv.Itoa(min(runs[i]/5, sites-1)), Taken: 1}}
		}
		quiet.RecordRun(ran)
		runs[i]++
	}
	return runs
}

func TestAScenarioGetsMostRunsWhileItReachesSomethingNew(t *testing.T) {
	runs := preferNovel(0, 1000)
	require.Greater(t, runs[9], 2000)
	require.GreaterOrEqual(t, runs[0], 100, "the others still have their turns")

	runs = preferNovel(0, 1)
	require.InDelta(t, runs[0], runs[9], 2, "nothing is new any more")

	require.Equal(t, [10]int{8, 8, 8, 8, 8, 8, 8, 8, 8, 5*19 + 1 + 8}, preferNovel(8, 20), "each ends when it is quiet")
}
