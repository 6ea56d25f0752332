package settings

import (
	"fmt"
	"slices"
	"strings"
)

// Features is a set of changes to the simulated machine, each of which gives the choices of a run another meaning. A
// new run has UsualFeatures, and a replay has the features that its file lists.
type Features uint32

// The features, in the order of featureNames.
const (
	EndsAfterFailure Features = 1 << iota // see overlay.Run.EndsAfterFailure
	Monotonic                             // see overlay.Run.Monotonic
	ClockPoints                           // see overlay.Run.ClockPoints
	Collections                           // some runs have overlay.Run.Collects
	LateSelection                         // see runserver.Options.Test
	RecoveryChecks                        // see control.SingleCheckVariable
	FilesOfC                              // see overlay.Run.FilesOfC
	EarlyEnd                              // see control.LateEndVariable
	BlockingGC                            // see overlay.Run.BlockingGC
	FilePoints                            // see overlay.Run.FilePoints
	BlockingSleeps                        // see overlay.Run.BlockingSleeps
	AllFeatures      Features = 1<<iota - 1

	// BusyFeatures make runs slower and dilute their delays, so only the search for a flaky test adds them.
	BusyFeatures  = ClockPoints | Collections
	UsualFeatures = AllFeatures &^ BusyFeatures
)

// featureNames has the names in failure files. A released name never changes.
var featureNames = []string{
	"ends-after-failure", "monotonic", "clock-points", "collections", "late-selection", "recovery-checks",
	"files-of-c", "early-end", "blocking-gc", "file-points", "blocking-sleeps",
}

// String returns the names of the features.
func (f Features) String() string {
	var names []string
	for i, name := range featureNames {
		if f&(1<<i) != 0 {
			names = append(names, name)
		}
	}
	return strings.Join(names, " ")
}

// ReadFeatures returns the features in the config of a file. It returns an error for a feature that this version lacks.
func ReadFeatures(config map[string]string) (f Features, _ error) {
	for name := range strings.FieldsSeq(config[featuresKey]) {
		i := slices.Index(featureNames, name)
		if i < 0 {
			return f, fmt.Errorf("its run had the feature %q, which only a later version of windtunnel has", name)
		}
		f |= 1 << i
	}
	return f, nil
}
