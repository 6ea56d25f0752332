//go:build race

package ops

import "runtime"

const raceDetector = true

func hasRaced() bool { return runtime.RaceErrors() > 0 }
