//go:build race

package need

// RaceDetector reports whether the test was built with -race.
const RaceDetector = true
