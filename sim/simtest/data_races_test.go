package simtest

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/detector"
	"github.com/windtunnel/windtunnel/internal/simlib/findings/account"
	"github.com/windtunnel/windtunnel/internal/simlib/findings/settings"
	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// A gap is something that a search has not checked. sharedAt is the line at which the test's own code has shared memory
// between tasks, and hasCoverage says that the binary is built with -cover.
func TestAPassingSearchReportsWhichDataRacesItCannotDetect(t *testing.T) {
	gaps := func(sharedAt string, hasCoverage bool) []account.Gap {
		var option raceOption
		name, value := settings.DataRaces(detector.Built)
		option.watch(explore.Scenario{Body: func(choice.Chooser, bool) explore.Outcome {
			return explore.Outcome{Config: []explore.Setting{{Name: name, Value: value}}, SharedAt: sharedAt}
		}}).Body(nil, false)
		var a account.Account
		option.addGapOfBuild(&a, true, hasCoverage) // true: the binary has the race detector
		return a.NotReached
	}
	require.Empty(t, gaps("", false))
	require.Contains(t, gaps("", true)[0].Remedy, "run without -cover")
	require.Contains(t, gaps("a_test.go:7", false)[0].What, "after they share memory at a_test.go:7")
}
