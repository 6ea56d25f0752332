package explore

import (
	"errors"
	"fmt"

	"github.com/windtunnel/windtunnel/internal/simlib/findings/settings"
	"github.com/windtunnel/windtunnel/sim/choice"
)

// raceReplays is how often the file of a simulated data race is replayed before it counts as passing. The detector can
// miss a race in the first run of a process: tasks then fill the caches of packages such as reflect, and the
// synchronization of these caches orders the tasks.
const raceReplays = 3

var errNoDetector = errors.New("a data race is found only with -race and sim.Config.DataRaces")

// isSimulatedRace reports whether the race detector has failed a run of a World, which does not show in its trace.
func isSimulatedRace(f *Failure, config map[string]string) bool {
	return f != nil && settings.IsDataRace(f.Key, config)
}

// replayRace is called with the result of the first replay of a simulated data race, and replays it again if needed.
// The file may come from an earlier release of windtunnel, whose use of the detector missed another race that comes
// first in the same run. So the last replays use the detector as that release did (settings.RacesAsReleased).
func replayRace(f File, body Body, answer Answer) (_ Answer, err error) {
	if answer.Verdict == Gone && !settings.DetectsDataRaces(answer.Outcome.config()) {
		return Answer{}, fmt.Errorf("replay: %w", errNoDetector)
	}
	for n := 1; n < raceReplays && err == nil && !answer.Outcome.Failure.Same(f.failure()); n++ {
		answer, err = replayOnce(f, body, nil)
	}
	for n := 0; n < raceReplays && err == nil && !hasKey(answer, f); n++ {
		var released Answer
		released, err = replayOnce(f, body, &raceModeChooser{mode: settings.RacesAsReleased})
		if hasKey(released, f) {
			answer = released
		}
	}
	return answer, err
}

func hasKey(a Answer, f File) bool {
	return a.Outcome.Failure != nil && a.Outcome.Failure.Key == f.Failure.Key
}

// raceModeChooser chooses the given settings.RaceMode, and takes the default at all other choices.
type raceModeChooser struct {
	mode         settings.RaceMode
	hasDrawnMode bool // a World has drawn its mode, and so was under the race detector
}

// Choose implements choice.Chooser.
func (r *raceModeChooser) Choose(c choice.Choice) int {
	if c.Kind != choice.Config || !settings.DrawsRaceMode(c.Stream.Label()) {
		return 0
	}
	r.hasDrawnMode = true
	return int(r.mode)
}
