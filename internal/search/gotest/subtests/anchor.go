package subtests

import (
	"github.com/windtunnel/windtunnel/internal/abi/shm"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
	"github.com/windtunnel/windtunnel/sim/choice"
)

// The numbers of a subtest's goroutines depend on how many subtests ran before it, and the numbers of their points on
// what those earlier subtests have initialized. An anchor describes a delay without these numbers: by the ancestors of
// its goroutine, and by the call site at which it takes place.
type anchor struct {
	like   *goroutine // the delayed goroutine, in the run that the anchor was made from
	site   uint64     // the site of the goroutine's latest step up to the delay; 0 if there is no such step
	nth    int        // how many earlier steps had that site
	offset uint32     // points from that step to the delay
	kind   overlay.Kind
}

// goroutine is what the recorded operations (visits) of a run show about one goroutine.
type goroutine struct {
	id    uint32
	depth int // 0 for the goroutine that starts the tests, 1 for the suite's goroutine
	// branch is the goroutine's ancestor that the suite or a timer has started, usually for a subtest. Without such an
	// ancestor, it is the goroutine itself.
	branch   *goroutine
	path     uint64 // a hash of the chain of goroutines from branch to this one
	origin   uint64 // the last line of the module that its parent visited before starting it; 0: none
	latest   uint32 // the Site of its latest visit
	order    uint64 // like path, but only by the order in which siblings start
	children uint64 // how many children have been given an order
	steps    []step
	sites    map[uint64]bool // set for a branch: the sites of all its goroutines
}

// step is a point of a goroutine: its number in the goroutine, and a hash of its call site.
type step struct {
	point uint32
	site  uint64
}

// subtestDepth is the depth of a subtest's goroutine.
const subtestDepth = 2

// A tree has the goroutines of a run, each after its parent.
type tree []*goroutine

func treeOf(visits []shm.Visit) (t tree) {
	byID, parents := map[uint32]*goroutine{}, map[*goroutine]*goroutine{}
	add := func(id uint32, parent *goroutine) *goroutine {
		if byID[id] == nil {
			g := &goroutine{id: id}
			if parent != nil {
				g.origin = uint64(parent.latest)
			}
			byID[id], parents[g], t = g, parent, append(t, g)
		}
		return byID[id]
	}
	for _, v := range visits {
		var waker *goroutine // The first goroutine that wakes another is its parent.
		if v.Access == shm.Wakes && v.Object != 0 {
			waker = add(uint32(v.Object), nil)
		}
		g := add(v.Goroutine, waker)
		// Site, Dependency and Inner are hashes of lines on the stack: in the module, in other modules, and where the
		// goroutine synchronizes outside of the module.
		if v.Site|v.Dependency != 0 && (len(g.steps) == 0 || g.steps[len(g.steps)-1].point != v.Point) {
			site := choice.Mix(uint64(v.Site)<<32|uint64(v.Dependency), uint64(v.Inner)<<8|uint64(v.Access))
			g.steps, g.latest = append(g.steps, step{v.Point, site}), v.Site
		}
	}
	siblings := map[[2]uint64]uint64{} // by their parent and their origin
	for _, g := range t {
		parent := parents[g]
		if parent != nil {
			g.depth = parent.depth + 1
		}
		if g.depth <= subtestDepth {
			g.branch, g.path, g.order, g.sites = g, uint64(g.depth), uint64(g.depth), map[uint64]bool{}
		} else {
			kin := [2]uint64{uint64(parent.id), g.origin}
			g.branch, g.path = parent.branch, choice.Mix(choice.Mix(parent.path, g.origin), siblings[kin])
			g.order = choice.Mix(parent.order, parent.children)
			parent.children++
			siblings[kin]++
		}
		for _, s := range g.steps {
			g.branch.sites[s.site] = true
		}
	}
	return t
}

// anchorsOf returns an anchor for each delay of a run that has recorded its operations.
func anchorsOf(r overlay.Result) (anchors []anchor) {
	for _, g := range treeOf(r.Visits) {
		for _, d := range r.Delays {
			if d.Goroutine == g.id {
				anchors = append(anchors, g.anchor(d.Delay))
			}
		}
	}
	return anchors
}

func (g *goroutine) anchor(d overlay.Delay) anchor {
	a, seen := anchor{like: g, offset: d.Point, kind: d.Kind}, map[uint64]int{}
	for _, s := range g.steps {
		if s.point <= d.Point {
			a.site, a.nth, a.offset = s.site, seen[s.site], d.Point-s.point
			seen[s.site]++
		}
	}
	return a
}

// point returns the point of a goroutine that an anchor describes. It is not ok if the goroutine has not reached that
// point.
func (g *goroutine) point(a anchor) (_ uint32, ok bool) {
	for _, s := range g.steps {
		if s.site == a.site {
			if a.nth == 0 {
				return s.point + a.offset, true
			}
			a.nth--
		}
	}
	return a.offset, a.site == 0
}

// resolve returns the delays that anchors stand for in this run. The subtests of a table-driven test look alike, so an
// anchor may fit several goroutines. Even attempts delay all of these goroutines, and odd attempts a random half.
func (t tree) resolve(anchors []anchor, attempt int) (delays []overlay.Delay) {
	for _, a := range anchors {
		matches := t.mostSimilar(a.like, attempt/2%2 == 0)
		for _, g := range matches {
			chosen := attempt%2 == 0 || len(matches) == 1 || choice.Mix(uint64(attempt), uint64(g.branch.id))%2 == 0
			if point, ok := g.point(a); ok && chosen && len(delays) < overlay.MaxDelays {
				delays = append(delays, overlay.Delay{Goroutine: g.id, Point: point, Kind: a.kind})
			}
		}
	}
	return delays
}

// mostSimilar returns the goroutines that correspond to like, a goroutine of another run. They have the same path as
// like or, with byOrder, the same order, and their branches share the most sites with the branch of like. Code that
// runs only once in a process may change either the order of siblings or their origins, so the attempts alternate
// between both values of byOrder.
func (t tree) mostSimilar(like *goroutine, byOrder bool) (best []*goroutine) {
	highest := 0
	for _, g := range t {
		if byOrder && g.order != like.order || !byOrder && g.path != like.path {
			continue
		}
		common := 0
		for site := range like.branch.sites {
			if g.branch.sites[site] {
				common++
			}
		}
		if common > highest {
			best, highest = nil, common
		}
		if common == highest {
			best = append(best, g)
		}
	}
	return best
}
