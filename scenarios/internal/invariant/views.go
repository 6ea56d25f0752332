package invariant

import "github.com/windtunnel/windtunnel/sim/check"

// view selects which of the gates' facts an invariant sees, in a cluster with a ledger.
type view uint8

const (
	storedFacts view = iota // the facts of the leading gate, once the ledger has stored them
	leaderFacts             // the facts of the leading gate, as soon as it notes them
	allFacts                // all facts, unfiltered
	viewCount
)

// views filters each fact of a cluster with a ledger once, for all invariants.
type views struct {
	leading *leadingGate // nil for a gate without peers
	ledger  savedFacts   // holds facts back until the ledger has stored them

	// For each view, the facts that it shows in place of the latest fact: none, one or several.
	shown [viewCount][]check.Observation
}

func newViews(a *Audit) views {
	v := views{ledger: savedFacts{isStored: a.isStored}}
	if a.Shape.Gates > 0 {
		v.leading = &a.leading
	}
	return v
}

// filter sets what leaderFacts and storedFacts show of a fact.
func (v *views) filter(o check.Observation) {
	leader, stored := v.shown[leaderFacts][:0], v.shown[storedFacts][:0]
	if v.leading == nil {
		leader = append(leader, o)
	} else {
		leader = v.leading.appendVisible(leader, o)
	}
	for _, shown := range leader {
		stored = v.ledger.appendVisible(stored, shown)
	}
	v.shown[leaderFacts], v.shown[storedFacts] = leader, stored
}
