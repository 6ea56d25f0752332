//go:build !race

package ops

const raceDetector = false

func hasRaced() bool { return false }
