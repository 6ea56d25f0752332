package provoke

import (
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
	"github.com/windtunnel/windtunnel/internal/search/clusterhost/nodes"
	"github.com/windtunnel/windtunnel/internal/search/gotest"
	"github.com/windtunnel/windtunnel/internal/search/gotest/planner"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
	"github.com/windtunnel/windtunnel/internal/simlib/findings/settings"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// holdKind is the Kind of an aim (the stored lines of a delay; see settings.Aim) that stands for a hold. No delay has
// this kind, so released versions without holds ignore such aims.
const holdKind = 255

// holdsOfPlace is how many holds an aimed run plans at the source line of each hold of the failure.
const holdsOfPlace = 6

// holdAimsOf returns an aim for each hold among the faults of a cluster's run. Other faults have no source line to aim
// at. ok is false if there are no holds, or more than shm.MaxTargets.
func holdAimsOf(p gotest.Package, faults []overlay.Fault) (aims []settings.Aim, ok bool) {
	for _, f := range faults {
		if f.Kind == nodes.HoldKind {
			aims = append(aims, settings.Aim{Kind: holdKind, Stack: anchorsOf(p, f.Stack)})
		}
	}
	return aims, len(aims) > 0 && len(aims) <= shm.MaxTargets
}

// movedHolds returns the holds in a failure's choices that the aim a stands for, with their lines updated. For each
// frame of the aim's stack, spans has the range of lines where that frame is in the current code.
func movedHolds(a settings.Aim, spans []span, choices explore.Choices) (moved []nodes.Hold) {
	for _, h := range nodes.HoldsOf(choices) {
		if h.Place[0].Has(a.Stack[0].File, a.Stack[0].Number) {
			h.Place = nodes.Place{}
			for i, s := range spans {
				h.Place[i] = nodes.Lines{File: shm.PlaceFile(s.path), First: s.first.Number, Last: s.last.Number}
			}
			moved = append(moved, h)
		}
	}
	return moved
}

// planHolds returns an aimed run of a cluster. It repeats the holds of the failure, with their faults, at other times.
// An edit may have added points before the point that matters, so the run also varies which pass through the line is
// held. In a Quiet run, the seed draws no delays and no faults at random moments. If the failure has needed such
// faults, no run is Quiet.
func (p Planner) planHolds(seed uint64, random *rand.Rand) planner.Plan {
	plan := planner.Plan{Seed: seed, Quiet: random.IntN(3) > 0, Conditions: p.choices}
	for key := range p.choices {
		plan.Quiet = plan.Quiet && !strings.HasPrefix(key, "fault disturb/")
	}
	for _, h := range p.holds {
		const earlyTime = 10 * time.Second
		latest, passes := max(2*h.From, earlyTime), min(h.Pass+1, nodes.MaxPasses)
		if h.Place[0].First < h.Place[0].Last {
			passes = nodes.MaxPasses
		}
		for range holdsOfPlace {
			h.From = time.Duration(random.Int64N(latest.Milliseconds()>>random.IntN(4))) * time.Millisecond
			h.Pass = 1 + random.IntN(1+random.IntN(passes))
			plan.Holds = append(plan.Holds, h)
		}
	}
	return plan
}

// IsOnTarget reports whether an aimed run is known to have had each of its delays or holds.
func IsOnTarget(plan planner.Plan, r overlay.Result) bool {
	if len(plan.Holds) == 0 {
		return plan.Quiet && len(r.Delays) >= len(plan.Targets)
	}
	return !slices.ContainsFunc(plan.Holds, func(h nodes.Hold) bool { return !h.Place.WasHeld(r.Faults) })
}
