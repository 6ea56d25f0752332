package shards

import "slices"

// Renaming says which keys earlier versions of windtunnel may have given to a failure whose key has since changed.
type Renaming struct {
	Scenario string   `json:"scenario"`
	Key      string   `json:"key"`
	Previous []string `json:"former"`
}

// Renamed records the previous keys of a failure, by which a merge finds its earlier finding.
func (r *Recorder) Renamed(renaming Renaming) {
	if len(renaming.Previous) > 0 {
		r.update(func(record *Record) { record.Renamed = append(record.Renamed, renaming) })
	}
}

// previousKeys returns the previous keys of a failure of the record.
func (r *Record) previousKeys(f Failure) (keys []string) {
	for _, renaming := range r.Renamed {
		if renaming.Scenario == f.Scenario && renaming.Key == f.Cause.Key {
			keys = append(keys, renaming.Previous...)
		}
	}
	return keys
}

// hadKeyOf reports whether an earlier version may have given the candidate, a failure of a shard, the key of a finding.
func (c candidate) hadKeyOf(old Finding) bool {
	return c.Scenario == old.Scenario && slices.Contains(c.previousKeys, old.Cause.Key)
}

// renames reports whether the failure is the replay of a finding's file, which now fails under another key.
func (c candidate) renames(old Finding) bool { return c.File == old.File && c.hadKeyOf(old) }
