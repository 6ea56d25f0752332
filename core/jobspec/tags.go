package jobspec

import (
	"slices"

	"github.com/windtunnel/windtunnel/core/load"
)

// Bounds of tags.
const (
	MaxTags     = 16  // tags of a workflow or step
	maxTagValue = 256 // bytes
)

// isReservedName reports whether a name is reserved, because reports or metrics have an attribute of this name.
func isReservedName(name string) bool {
	switch name {
	case "job", "name", "workflow", "datacenter", "step", "outcome", "phase", "direction", "state":
		return true
	}
	return false
}

// checkTags checks the tags of a workflow or step.
func checkTags(at string, tags []load.Tag) error {
	if len(tags) > MaxTags {
		return errorAt(at, "%d of them: must be at most %d", len(tags), MaxTags)
	}
	for i, tag := range tags {
		same := func(other load.Tag) bool { return other.Name == tag.Name }
		switch {
		case !load.ValidValueName(tag.Name):
			return errorAt(at, "%q: must be a name of 1 to 64 letters, digits, '_' or '-'", tag.Name)
		case isReservedName(tag.Name):
			return errorAt(at+"."+tag.Name, "reports and metrics have this name themselves: choose another")
		case slices.ContainsFunc(tags[:i], same):
			return errorAt(at+"."+tag.Name, "must have one value")
		case len(tag.Value) > maxTagValue:
			return errorAt(at+"."+tag.Name, "%d bytes: must be at most %d", len(tag.Value), maxTagValue)
		}
	}
	return nil
}
