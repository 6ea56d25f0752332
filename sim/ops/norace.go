//go:build !race

package ops

// raceDetector says whether this build has the race detector.
const raceDetector = false

// hasRaced reports whether the race detector has found a data race in this process.
func hasRaced() bool { return false }
