package sim

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/sim/choice"
)

// This file aims faults at what nodes do: their disk operations and sends, here called calls. Disk operations take
// little or no time, so a fault at a drawn time almost never falls between two of them.
//
// Aiming adds no episode. It brings the next episode of a kind forward to a call, and keeps its length. So a run has
// the same number of episodes, episodes of one kind never overlap, and none ends later than its drawn end. The default
// choice, answer 0, leaves every episode at its drawn time.

// aimer brings the episodes of one kind of fault forward to calls.
type aimer struct {
	nemesis  *nemesis
	draws    draws         // makes the random choices for this kind of fault
	strength int           // how severe the faults of this kind are in this run
	episodes []*episode    // in the order of their beginnings
	next     int           // the episodes before this index have ended
	from     time.Duration // no episode begins before this time
	slot     time.Duration // the length of the intervals for each of which one episode may be drawn

	callSitesByNode map[*Node]map[callName]*aimedSite // has an entry for each node that the kind may affect
	counts          [targetCount]int64                // number of call sites by target
	weights         []uint32                          // reused for each choice
}

// aimTarget is a class of calls at which faults are aimed.
type aimTarget uint8

const (
	atDisk aimTarget = iota
	atSend
	targetCount
)

// aimedPercent is the expected number of calls that are hit by a fault within aimer.slot, in percent, while an episode
// is still to come. With these rates, most episodes are aimed if nodes write to their disks, and a quarter if they only
// send.
var aimedPercent = [targetCount]int64{atDisk: 100, atSend: 15}

const (
	chanceScale   = 1 << 16
	maxChance     = chanceScale / 3 // for one call, so that the later calls of a rare sequence are hit, too
	minAimedSites = 4               // a call's chance is computed as if there were at least this many sites
	maxAimedSites = 256             // per node; further calls share one site for each verb
	// hangTime is how long a call may hang before the crash, while the node's other tasks continue.
	hangTime = 5 * time.Millisecond
)

// callName identifies similar calls of a node: "sync" and "wal", or "send to" and "s2".
type callName struct{ verb, object string }

func (c callName) String() string {
	if c.object == "" {
		return c.verb
	}
	return c.verb + " " + c.object
}

// aimedSite is the state of the calls of a node that have one name. Each call makes one choice of the stream.
type aimedSite struct {
	stream *choice.Stream
	last   time.Duration // when the latest call was made
}

// moment is when a node crashes, relative to a call.
type moment int

const (
	noCrash moment = iota
	afterCall
	beforeCall
	whileCallHangs
)

// aimedCrash is a crash that has been drawn for a call. The zero value does nothing.
type aimedCrash struct {
	aimer   *aimer
	episode *episode
	moment  moment
}

// addAimer aims the drawn episodes of a kind at calls, if the kind allows that.
func (n *nemesis) addAimer(d draws, episodes []*episode, strength int, slot time.Duration) {
	if len(episodes) == 0 || !d.kind.properties().aimed {
		return
	}
	a := &aimer{
		nemesis: n, draws: d, strength: strength, episodes: episodes, from: n.world.now + n.faults.StartAfter,
		slot: max(slot, 1), callSitesByNode: map[*Node]map[callName]*aimedSite{},
	}
	for _, name := range n.faults.Nodes[d.kind] {
		a.callSitesByNode[n.world.Node(name)] = map[callName]*aimedSite{}
	}
	n.world.aimers = append(n.world.aimers, a)
}

// pending returns the episode that may begin now. It returns nil while one is active, and after the last one.
func (a *aimer) pending() *episode {
	for a.next < len(a.episodes) && a.episodes[a.next].ended {
		a.next++
	}
	if a.next == len(a.episodes) || a.nemesis.world.now < a.from {
		return nil
	}
	if e := a.episodes[a.next]; !e.aimed && e.begin > a.nemesis.world.now {
		return e
	}
	return nil
}

// site returns the call site of a node, or nil if the kind does not affect the node.
func (a *aimer) site(node *Node, target aimTarget, name callName) *aimedSite {
	sites := a.callSitesByNode[node]
	if sites == nil {
		return nil
	}
	site := sites[name]
	if site == nil && len(sites) >= maxAimedSites {
		name.object = ""
		site = sites[name]
	}
	if site == nil {
		label := a.draws.label + node.name + " " + name.String() + "/at"
		// A site's first call counts as only slightly rare. Otherwise the calls of the first boot would use up the
		// first episode.
		site = &aimedSite{stream: choice.NewStream(choice.Fault, label), last: a.from - a.slot/16}
		sites[name] = site
		a.counts[target]++
	}
	return site
}

// hitChance returns the chance, out of chanceScale, that a call is hit. It grows with the gap since the previous call
// of its site. So each site gets the same share of the faults, however rare its calls are.
func hitChance(gap, slot time.Duration, sites, percent int64) uint32 {
	slots := int64(min(float64(gap)/float64(slot), maxIntensity) * chanceScale)
	return uint32(min(slots*percent/100/max(sites, minAimedSites)+1, maxChance))
}

// drawHit draws whether a call is hit, and in which of several ways. It returns the pending episode and an answer from
// 1 to ways, or nil. describe returns what an answer means.
func (a *aimer) drawHit(
	node *Node, target aimTarget, name callName, ways int, describe func(int) string,
) (*episode, int) {
	if a.next == len(a.episodes) {
		return nil, 0
	}
	w, site := node.world, a.site(node, target, name)
	if site == nil {
		return nil, 0
	}
	gap, e := max(w.now-site.last, 0), a.pending()
	site.last = w.now
	if e == nil {
		if w.now >= a.from {
			site.stream.Skip() // The calls keep their numbers if shrinking removes an earlier episode.
		}
		return nil, 0
	}
	chance := hitChance(gap, a.slot, a.counts[target], aimedPercent[target])
	a.weights = append(a.weights[:0], uint32(ways)*(chanceScale-chance))
	for range ways {
		a.weights = append(a.weights, chance)
	}
	answer := w.choose(site.stream, len(a.weights), a.weights)
	if answer == 0 {
		return nil, 0
	}
	if w.Keeping() { // the run keeps its trace
		w.describeChoice(site.stream, answer, w.now, node.name, describe(answer))
	}
	a.reserve(e, node)
	return e, answer
}

// reserve directs an episode at a node. The episode still begins at its drawn time, unless beginNow is called earlier.
func (a *aimer) reserve(e *episode, node *Node) {
	node.world.touch(choice.Everything) // this step may affect any shared resource
	e.aimed = true
	if e.kind != FaultPowerCut {
		e.from, e.target = node.name, node.name
	}
	a.draws.describeEpisodes(a.episodes, a.strength)
}

// beginNow begins a reserved episode, unless it has begun or was dropped in the meantime.
func (a *aimer) beginNow(e *episode) {
	n := a.nemesis
	if e.ended || slices.Contains(n.begunEpisodes, e) {
		return
	}
	e.begin, e.end = n.world.now, n.world.now+e.end-e.begin
	a.draws.describeEpisodes(a.episodes, a.strength)
	n.begin(e)
}

// aimCrash draws whether a call crashes its node. latest is the last moment at which the crash can come for this call.
// what describes the call.
func (w *World) aimCrash(node *Node, target aimTarget, name callName, latest moment, what string) aimedCrash {
	for _, a := range w.aimers {
		if a.draws.kind == FaultFailingDisk {
			continue
		}
		e, answer := a.drawHit(node, target, name, int(latest), func(answer int) string {
			return moment(answer).describe(a.draws.kind, cmp.Or(what, name.String()))
		})
		if e != nil {
			return aimedCrash{a, e, moment(answer)}
		}
	}
	return aimedCrash{}
}

func (m moment) describe(kind FaultKind, call string) string {
	subject := "crashes"
	if kind == FaultPowerCut {
		subject = "the power fails"
	}
	switch m {
	case afterCall:
		return fmt.Sprintf("%s just after %q", subject, call)
	case beforeCall:
		return fmt.Sprintf("%s just before %q", subject, call)
	}
	return fmt.Sprintf("%s while %q hangs for %v", subject, call, hangTime)
}

// before crashes the node of the running task if the crash comes before the call's effect. It does not return then.
func (c aimedCrash) before(t *task, what string) {
	if w := t.env.world; c.moment == whileCallHangs {
		t.park(waitDisk, what, min(w.now+hangTime, max(c.episode.begin, w.now)), w.event)
	}
	if c.moment == beforeCall || c.moment == whileCallHangs {
		c.aimer.beginNow(c.episode)
		t.env.checkAlive()
	}
}

// after crashes the node of the running task if the crash comes after the call's effect. It does not return then.
func (c aimedCrash) after(t *task) {
	if c.moment == afterCall {
		c.aimer.beginNow(c.episode)
		t.env.checkAlive()
	}
}

// maybeCrashAfterSend may crash the node of a task that has just sent a message.
func (w *World) maybeCrashAfterSend(t *task, to core.Address) {
	if len(w.aimers) > 0 {
		name := callName{"send to", cmp.Or(hostOf(to), string(to))}
		w.aimCrash(t.env.node, atSend, name, afterCall, "").after(t)
	}
}
