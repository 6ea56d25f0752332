package shards

import (
	"errors"

	"github.com/windtunnel/windtunnel/internal/search/campaign"
	"github.com/windtunnel/windtunnel/internal/search/gotest/planner"
)

// mergeCorpora writes the runs from which the next search starts.
func mergeCorpora(out string, folders []string) error {
	merged, failed := campaign.MergeGuided(folders)
	failed = errors.Join(failed, planner.MergeFolders(out, folders)) // the corpora of Go tests
	earlier, err := campaign.ReadGuided(out)
	if err != nil {
		return errors.Join(failed, err)
	}
	for scenario, plans := range earlier {
		if merged[scenario] == nil { // no shard has searched this scenario
			merged[scenario] = plans
		}
	}
	if len(merged) == 0 {
		return failed
	}
	return errors.Join(failed, merged.Write(out))
}
