package gotest

import (
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/findings"
	"github.com/windtunnel/windtunnel/internal/program"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// symptom is how a run has failed: the value of explore.Failure.Kind. A failed check of the test has none.
//
// A key is a symptom, perhaps followed by " at FILE:LINE" or " in TEST". Failure files store keys, so the values must
// not change.
type symptom string

const (
	panics       symptom = "panic"
	fatalError   symptom = "fatal error"
	dataRace     symptom = "data race"
	deadlock     symptom = "deadlock"
	leak         symptom = "leak"
	outOfSteps   symptom = "no end"
	waitsOutside symptom = "wait in real time"

	// Those of package sim/ops.
	processCrashes = symptom(program.Crash)
	callPanics     = symptom(program.Panics)
	callHangs      = symptom(program.Hang)
	callsLeak      = symptom(program.Leak)
)

func symptomOf(f *explore.Failure) symptom { return symptom(f.Kind) }

// name gives a failure its symptom, and the key for a position, which may be empty.
func (s symptom) name(f *explore.Failure, position string) {
	f.Kind, f.Key = string(s), string(s)
	if position != "" {
		f.Key += " at " + position
	}
}

// CauseOf returns the failure that a file has recorded. The file has its symptom only as part of the key.
func CauseOf(file explore.File) *explore.Failure {
	stored := file.Failure
	f := &explore.Failure{
		Key: stored.Key, Invariant: stored.Invariant, Function: stored.Function, Message: stored.Message,
	}
	known := []symptom{
		panics, fatalError, dataRace, deadlock, leak, outOfSteps, waitsOutside,
		processCrashes, callPanics, callHangs, callsLeak,
	}
	at := slices.IndexFunc(known, func(s symptom) bool {
		rest, ok := strings.CutPrefix(f.Key, string(s))
		return ok && (rest == "" || strings.HasPrefix(rest, " at ") || strings.HasPrefix(rest, " in "))
	})
	if at >= 0 && !f.Invariant {
		f.Kind = string(known[at])
	}
	return f
}

// IsRace reports whether a failure is one that only the race detector notices.
func IsRace(file explore.File) bool { return symptomOf(CauseOf(file)) == dataRace }

// InTestCode reports whether a failure is at a line of a test file.
func InTestCode(f *explore.Failure) bool {
	file, _, ok := findings.Position(f)
	return ok && strings.HasSuffix(file, "_test.go")
}
