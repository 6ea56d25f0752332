package shards

import (
	"path/filepath"
	"slices"

	"github.com/windtunnel/windtunnel/internal/findings/evidence"
	"github.com/windtunnel/windtunnel/internal/findings/triage"
)

// maxNights is the number of merges that a record remembers.
const maxNights = 366

// History says when a finding was seen. It is empty as far as that was before revision 2 of the records.
type History struct {
	First triage.Encounter `json:"first_seen,omitzero"`
	Last  triage.Encounter `json:"last_seen,omitzero"`
	// Before is the commit of the last complete night before First that had another one, and no uncommitted edits.
	Before string `json:"commit_before,omitempty"`
}

// addHistory adds this merge to the nights of the previous one, and dates the findings that it has seen. A repeated
// merge replaces its night.
func (m *Merged) addHistory(previous Merged) {
	earlier := previous.Nights
	if len(earlier) == 0 && previous.Number > 0 {
		earlier = []triage.Night{previous.night()}
	}
	earlier = slices.DeleteFunc(slices.Clone(earlier), func(n triage.Night) bool { return n.Number >= m.Number })
	night, kept := m.night(), earlier[max(0, len(earlier)+1-maxNights):]
	m.FormatRevision, m.Nights = revision, slices.Concat(kept, []triage.Night{night})

	histories := map[string]History{}
	for _, old := range previous.Findings {
		histories[old.ID] = old.History
	}
	for i := range m.Findings {
		f := &m.Findings[i]
		if len(f.Seen) == 0 {
			continue
		}
		f.History = histories[f.ID]
		f.Last = m.encounter(*f, night)
		if m.has(f.Since) {
			f.First, f.Before = f.Last, commitBefore(earlier, f.Last.Commit)
		}
	}
}

// night sums up the merge, apart from its code coverage.
func (m *Merged) night() triage.Night {
	n := triage.Night{
		Number: m.Number, Runs: m.Tally.Runs(), Incomplete: len(m.incomplete()) > 0,
		New: m.Count(New), Known: m.Count(Known), Accepted: m.Count(Accepted), Stale: m.Count(Stale),
		Gone: m.Count(Gone),
	}
	if revisions := m.revisions(); len(revisions) == 1 {
		n.Revision = revisions[0]
	}
	calls, late := counted(m.Calls), 0
	for _, c := range calls {
		if !c.Started.IsZero() && (n.Started.IsZero() || c.Started.Before(n.Started)) {
			n.Started = c.Started
		}
		if c.LateFeatures != nil {
			late += *c.LateFeatures
			n.LateFeatures = &late
		}
		n.CPUSeconds += c.CPUSeconds
	}
	if slices.ContainsFunc(calls, func(c Call) bool { return c.Started.IsZero() }) { // Such a record has no CPU time.
		n.CPUSeconds = 0
	}
	before := m.Earlier.goals()
	for g, reached := range m.Tally.goals() {
		n.Goals.Total++
		n.Goals.Count += rank(reached)
		n.FirstReached += rank(reached && !before[g])
	}
	return n
}

// revisions returns those that the shards ran on, each once.
func (m *Merged) revisions() (all []triage.Revision) {
	for _, c := range counted(m.Calls) {
		if !slices.Contains(all, c.Revision) {
			all = append(all, c.Revision)
		}
	}
	return all
}

// encounter describes how this merge has seen a finding.
func (m *Merged) encounter(f Finding, night triage.Night) triage.Encounter {
	e := triage.Encounter{Night: night.Number, Time: night.Started, Rate: triage.Fraction{Count: f.Runs}}
	for _, s := range f.Seen {
		e.Rate.Total += m.Tally.Scenarios[s.Scenario].Runs
	}
	e.Rate.Total = max(e.Rate.Total, f.Runs) // A replay that fails in a new way is counted as a failure, not as a run.
	if at := slices.IndexFunc(m.Calls, func(c Call) bool { return c.ID == f.seenBy }); at >= 0 {
		e.Revision = m.Calls[at].Revision
	}
	return e
}

// commitBefore returns a commit from which to bisect a finding that is new at another one, or "".
func commitBefore(nights []triage.Night, commit string) string {
	for _, n := range slices.Backward(nights) {
		if n.Commit != "" && n.Commit != commit && !n.Modified && !n.Incomplete {
			return n.Commit
		}
	}
	return ""
}

// RateOf returns how often the latest merge that has seen a finding has had it. path is its file in the merged folder.
// The file itself has the rate in one shard, which is too high if most shards have not met the failure.
func RateOf(path string) (evidence.Rate, error) {
	var m Merged
	if _, err := readRecord(filepath.Dir(path), mergedFile, &m); err != nil {
		return evidence.Rate{}, err
	}
	at := slices.IndexFunc(m.Findings, func(f Finding) bool { return f.File == filepath.Base(path) })
	if at < 0 {
		return evidence.Rate{}, nil
	}
	rate := m.Findings[at].Last.Rate
	if rate.Total == 0 { // A released version has merged the folder.
		rate = m.encounter(m.Findings[at], triage.Night{}).Rate
	}
	return evidence.Rate{Failed: rate.Count, Runs: rate.Total}, nil
}
