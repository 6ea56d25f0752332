package invariant

import (
	"errors"
	"math/bits"
	"reflect"

	"github.com/windtunnel/windtunnel/sim/check"
)

// errIgnored is what Observe may return for a fact if it does nothing for any fact of that type, whatever the state of
// the run. The invariant then gets no more facts of the type. It belongs in the default case of a type switch.
var errIgnored = errors.New("the invariant ignores facts of this type")

// dispatcher holds the invariants of a run, as one check.Scanner. It passes each invariant the facts of its view (a
// filter of the gates' facts; see views.go), except the types of facts that the invariant ignores. Most facts concern
// only a few invariants.
type dispatcher struct {
	members  []member
	ofView   [viewCount]memberSet // the members that see each view
	views    views
	filters  bool                                // the cluster has a ledger; otherwise all members see allFacts
	ignoring orderedMap[reflect.Type, memberSet] // the members that are known to ignore a type of facts
	broken   string                              // the name of the member that has returned an error
	evidence evidence

	// shownIgnoring has, for each fact in views.shown, the entry of ignoring for that fact's type.
	shownIgnoring [viewCount][]*memberSet
}

// member is an invariant of a dispatcher.
type member struct {
	check.Invariant
	sees    view
	scanner check.Scanner // nil if the invariant is not a check.Scanner
}

// memberSet has a bit for each index of dispatcher.members.
type memberSet uint64

const maxMembers = 64

func newDispatcher(a *Audit) *dispatcher {
	return &dispatcher{views: newViews(a), filters: a.Shape.Durable(), evidence: evidence{world: a.World}}
}

// add adds an invariant. It observes each fact after the invariants that were added before it.
func (d *dispatcher) add(invariant check.Invariant, sees view) {
	if len(d.members) == maxMembers {
		panic("invariant: a memberSet has no bit for " + invariant.Name())
	}
	if !d.filters {
		sees = allFacts
	}
	scanner, _ := invariant.(check.Scanner)
	d.ofView[sees] |= 1 << len(d.members)
	d.members = append(d.members, member{invariant, sees, scanner})
}

// Name implements check.Invariant. A check.Judge asks for it after an error, so it names the broken invariant.
func (d *dispatcher) Name() string { return d.broken }

// Observe implements check.Invariant.
func (d *dispatcher) Observe(o check.Observation) error {
	d.evidence.add(o)
	for rest := d.show(o); rest != 0; rest &= rest - 1 {
		index := bits.TrailingZeros64(uint64(rest))
		m := &d.members[index]
		for i, ignoring := range d.shownIgnoring[m.sees] {
			switch err := m.Observe(d.views.shown[m.sees][i]); {
			case err == nil:
			case errors.Is(err, errIgnored):
				*ignoring |= 1 << index
			default:
				d.broken = m.Name()
				return d.evidence.attach(d.broken, err, o)
			}
		}
	}
	return nil
}

// show computes the facts that each view shows in place of o, and returns the members that do not ignore them.
func (d *dispatcher) show(o check.Observation) (concerned memberSet) {
	d.views.shown[allFacts] = append(d.views.shown[allFacts][:0], o)
	if d.filters {
		d.views.filter(o)
	}
	for sees := range viewCount {
		d.shownIgnoring[sees] = d.shownIgnoring[sees][:0]
		for i := range d.views.shown[sees] {
			ignoring := d.ignoring.get(reflect.TypeOf(d.views.shown[sees][i].Event))
			d.shownIgnoring[sees] = append(d.shownIgnoring[sees], ignoring)
			concerned |= d.ofView[sees] &^ *ignoring
		}
	}
	return concerned
}

// Scan implements check.Scanner.
func (d *dispatcher) Scan() error {
	for _, m := range d.members {
		if m.scanner == nil {
			continue
		}
		if err := m.scanner.Scan(); err != nil {
			d.broken = m.Name()
			return d.evidence.attach(d.broken, err, check.Observation{})
		}
	}
	return nil
}

// End implements check.Invariant.
func (d *dispatcher) End() error {
	for _, m := range d.members {
		if err := m.End(); err != nil {
			d.broken = m.Name()
			return d.evidence.attach(d.broken, err, check.Observation{})
		}
	}
	return nil
}

// standalone is an invariant outside a dispatcher. It hides errIgnored, which a check.Judge would take for a violation.
type standalone struct{ check.Invariant }

// Observe implements check.Invariant.
func (s standalone) Observe(o check.Observation) error {
	if err := s.Invariant.Observe(o); !errors.Is(err, errIgnored) {
		return err
	}
	return nil
}

// Scan implements check.Scanner.
func (s standalone) Scan() error {
	if scanner, is := s.Invariant.(check.Scanner); is {
		return scanner.Scan()
	}
	return nil
}
