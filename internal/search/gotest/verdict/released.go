package verdict

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/abi/records"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
)

// HadKey reports whether a released version may have used the given key for this failure. Such versions named a
// failure after the way in which the process ended, and knew less about its line.
func (v Verdict) HadKey(key string) bool {
	return v.Failure != nil && (key == v.Failure.Key || slices.Contains(v.formerKeys, key))
}

// A module may require a released version of the packages sim/cluster and sim/ops, while the command is newer. These
// versions send no records. The same facts are inferred from the calls that they make, and from marks in their
// messages.
const (
	releasedNew        = module + "sim/cluster.New"
	releasedBrokenMark = "windtunnel: broken invariant "
	releasedStoreMark  = "windtunnel:store "
	releasedThrottled  = ": throttled"
)

// NeedsCluster reports whether a test has asked for a cluster, and must run again as a node.
func NeedsCluster(log records.Log) bool {
	return log.Has(records.NeedsCluster) || slices.ContainsFunc(log.All(records.Skipped), func(e records.Entry) bool {
		return slices.ContainsFunc(e.Stack, func(f records.Frame) bool { return f.Function == releasedNew })
	})
}

// withReleasedLibraries returns the log of a run with the entries that newer versions would have sent.
func withReleasedLibraries(r overlay.Result) records.Log {
	log := r.Records
	add := func(e records.Entry) { log.Entries = append(slices.Clip(log.Entries), e) }
	if log.OldLibrary && bytes.Contains(r.Output, []byte("\nwindtunnel ops: ")) {
		untilRace, _, _ := strings.Cut(string(r.Output), raceWarning)
		log.Entries = slices.Insert(slices.Clone(log.Entries), 0, records.Entry{Kind: records.Program, Text: untilRace})
	}
	for _, a := range r.Assertions {
		if strings.HasPrefix(a.Name, "undecided: ") && strings.HasSuffix(a.Name, releasedThrottled) {
			add(records.Entry{Kind: records.Throttled})
		}
	}
	check, _ := log.First(records.Failed)
	if !calls(check.Stack, module+"sim/cluster.") {
		return log
	}
	if _, rest, ok := strings.Cut(check.Text, releasedBrokenMark); ok {
		broken := records.Entry{Kind: records.Broken}
		if _, err := fmt.Sscanf(rest, "%q at %d: %q", &broken.Name, &broken.At, &broken.Text); err == nil {
			add(broken)
		}
	}
	if _, rest, ok := strings.Cut(check.Text, releasedStoreMark); ok {
		add(records.Entry{Kind: records.Store, Text: rest})
	}
	return log
}
