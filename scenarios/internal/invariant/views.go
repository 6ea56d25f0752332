package invariant

import "github.com/windtunnel/windtunnel/sim/check"

// view is which facts of the gates an invariant sees, in a cluster with a ledger.
type view uint8

const (
	storedFacts view = iota // the facts of the leading gate, once the ledger has stored them
	leaderFacts             // the facts of the leading gate, as soon as it notes them
	allFacts
)

// views filters each fact of a cluster with a ledger once, for all invariants. It is an invariant itself, and must be
// passed to Run.Hold before the others, so that it sees each fact first.
type views struct {
	leading *leadingGate // nil for a gate without peers
	ledger  savedFacts

	current, saved []check.Observation // the last fact as filtered by leading, and by leading and ledger
}

func newViews(a *Audit) *views {
	v := &views{ledger: savedFacts{isStored: a.isStored}}
	if a.Shape.Gates > 0 {
		v.leading = &a.leading
	}
	return v
}

// Name implements check.Invariant.
func (v *views) Name() string { return "views" }

// Observe implements check.Invariant. It never returns an error.
func (v *views) Observe(o check.Observation) error {
	if v.leading == nil {
		v.current = append(v.current[:0], o)
	} else {
		v.current = v.leading.show(v.current[:0], o)
	}
	v.saved = v.saved[:0]
	for _, shown := range v.current {
		v.saved = v.ledger.show(v.saved, shown)
	}
	return nil
}

// End implements check.Invariant.
func (v *views) End() error { return nil }

// apply returns an invariant that sees the facts of its view.
func (v *views) apply(invariant check.Invariant, sees view) check.Invariant {
	switch {
	case sees == storedFacts:
		return &viewer{invariant, &v.saved}
	case sees == leaderFacts && v.leading != nil:
		return &viewer{invariant, &v.current}
	}
	return invariant
}

// viewer passes an invariant what a view shows, instead of the fact that was noted.
type viewer struct {
	check.Invariant
	shown *[]check.Observation
}

// Observe implements check.Invariant.
func (c *viewer) Observe(check.Observation) error {
	for i := range *c.shown {
		if err := c.Invariant.Observe((*c.shown)[i]); err != nil {
			return err
		}
	}
	return nil
}

// Scan implements check.Scanner.
func (c *viewer) Scan() error {
	if scanner, ok := c.Invariant.(check.Scanner); ok {
		return scanner.Scan()
	}
	return nil
}
