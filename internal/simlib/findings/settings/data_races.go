package settings

import "strings"

const dataRacesKey = "data races"

// RaceMode says how a simulated run is shown to the race detector. It is a choice of the run.
type RaceMode int

// The modes. Each mode hides some failures, so searches use both RacesStrict and RacesLenient.
const (
	// RacesStrict empties each sync.Pool whenever the task changes, and adds happens-before edges between the tasks of
	// the test's own code (its harness) as late as possible. A task then never gets a value that another task has put
	// into a pool, which hides the bugs that need such a value.
	RacesStrict RaceMode = iota
	// RacesLenient leaves pools alone, and orders the tasks of a harness from the start.
	RacesLenient
	// RacesAsReleased is the only mode that windtunnel had at commit ce261851. It serves to replay the failure files of
	// that release. It empties pools, orders the tasks of a harness from the start, and lets the locks inside the types
	// of package core add happens-before edges between all their users.
	RacesAsReleased
)

// RaceModeLabel begins the label of the stream that draws the RaceMode.
const RaceModeLabel = "race mode"

// DrawsRaceMode reports whether a stream of the kind choice.Config with this label draws a RaceMode.
func DrawsRaceMode(label string) bool {
	if strings.HasPrefix(label, "world") { // A run's later Worlds have a prefix, such as "world2/".
		_, label, _ = strings.Cut(label, "/")
	}
	return strings.HasPrefix(label, RaceModeLabel)
}

// DataRaces returns the setting of a run with sim.Config.DataRaces. Data races are detected only with -race.
func DataRaces(areDetected bool) (name, value string) {
	if areDetected {
		return dataRacesKey, "detected"
	}
	return dataRacesKey, "not detected"
}

// DetectsDataRaces reports whether a simulated run with this config was under the race detector.
func DetectsDataRaces(config map[string]string) bool {
	name, value := DataRaces(true)
	return config[name] == value
}

// IsDataRace reports whether the failure with a key and a config is a data race in a World, which only a program that
// is built with -race can replay.
func IsDataRace(key string, config map[string]string) bool {
	return DetectsDataRaces(config) && strings.HasPrefix(key, "data race at ")
}
