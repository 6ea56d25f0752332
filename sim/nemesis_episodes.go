package sim

import (
	"fmt"
	"time"

	"github.com/windtunnel/windtunnel/sim/choice"
)

// episode is one fault: it affects links or a node from begin to end, both in virtual time.
type episode struct {
	kind       FaultKind
	strength   int // 0 to strengths-1
	slot       int // the time is divided into slots for each kind; the number of this episode's slot, from 0
	where      int // 0 to places-1: selects what it affects
	side       int // 0 to sides-1: selects the direction
	begin, end time.Duration
	links      func(Link) bool // the links that a link fault covers
	from, to   string          // the two nodes of a cut; from alone: the node that it affects
	target     string          // readable description of what it affects

	order  []string // for FaultCore: its members, in the order in which they are lost
	losses int      // how many nodes of order are lost

	aimed bool       // an aimer has reserved the episode
	power powerState // for a crash: whether the machine loses power
	down  []*Node    // the nodes that boot when the episode ends

	undo     func() // set while the episode is active
	affected func() uint64
	stopping *env // for FaultStop: the process that is still shutting down after the episode has ended
	ended    bool // the episode is over, or EndFaults has dropped it before it began
}

// powerState says whether a crash takes the machine's power, and with it what was not synced.
type powerState uint8

const (
	powerDrawn powerState = iota // the disk draws whether the power fails
	powerKept
	powerLost
)

const (
	strengths = 4 // number of levels of a fault's strength
	sides     = 4
	places    = 1 << 16 // answers to "where", taken modulo the number of targets
	offsets   = 16      // number of possible beginnings within a slot
	lengths   = 8       // number of possible durations; each is twice the previous one, and the last is 7/8 of a slot
)

// draws makes the choices of one kind of fault. Every slot asks every stream once, whatever the answers are.
// The number of a question is therefore its slot, and removing one episode from a schedule moves no other.
type draws struct {
	world *World
	kind  FaultKind
	label string
}

// drawEnabled draws whether the kind occurs in this run, and its strength.
func (d draws) drawEnabled(always bool) (on bool, strength int) {
	on = d.world.Choose(choice.Config, d.label+"on", 2) == 1
	return on || always, d.world.Choose(choice.Config, d.label+"strength", strengths)
}

// drawEpisode draws one slot. It returns nil if the slot has no fault, which is the default.
func (d draws) drawEpisode(start, slot time.Duration) *episode {
	query := func(what string, alternatives int) int {
		return d.world.Choose(choice.Fault, d.label+what, alternatives)
	}
	hits, where, side := query("episode", 2) == 1, query("where", places), query("side", sides)
	when, length := query("when", offsets), (slot-slot/8)>>(lengths-1-query("length", lengths))
	if !hits {
		return nil
	}
	length = max(length.Truncate(time.Millisecond), 1)
	begin := start + ((slot - length) * time.Duration(when) / offsets).Truncate(time.Millisecond)
	return &episode{kind: d.kind, where: where, side: side, begin: begin, end: begin + length}
}

func (e *episode) String() string {
	power := [...]string{powerKept: " (only its process)", powerLost: " (loses all that was not synced)"}[e.power]
	return fmt.Sprintf("%v: %s%s, %s", e.kind, e.target, power, e.times())
}

func (e *episode) times() string {
	if e.kind == FaultCore {
		return fmt.Sprintf("from +%v on", e.begin)
	}
	return fmt.Sprintf("+%v to +%v", e.begin, e.end)
}
