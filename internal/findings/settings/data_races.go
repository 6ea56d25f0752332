package settings

import "strings"

const dataRacesKey = "data races"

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
