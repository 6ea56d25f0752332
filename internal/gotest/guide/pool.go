package guide

import (
	"cmp"
	"math"
	"math/rand/v2"
	"slices"

	"github.com/windtunnel/windtunnel/internal/clusterhost/nodes"
	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/overlay"
)

const (
	maxCandidates = 4096 // of a pool; beyond them, the least promising half is dropped
	// blindWeight is for a mutation of a blind run, whose other delays may undo it.
	blindWeight = 0.3
	// depthWeight is for a mutation of a mutation, if a simpler run has had the feature, too.
	depthWeight = 0.5
	// siteWeight is for a site without a pair: it may race for ordinary memory, for a file or with a timer.
	siteWeight = 0.125
)

// A candidate is a mutation of a run that has ended.
type candidate struct {
	mutation
	parent Plan
	tries  int
}

// A pool has the candidates of one arm.
type pool struct {
	candidates []*candidate
	tries      map[Feature]int
}

func (p *pool) add(c *candidate) {
	if len(p.candidates) == maxCandidates {
		slices.SortStableFunc(p.candidates, func(a, b *candidate) int {
			return cmp.Compare(p.promise(b), p.promise(a))
		})
		p.candidates = slices.Delete(p.candidates, maxCandidates/2, maxCandidates)
	}
	p.candidates = append(p.candidates, c)
}

// promise is the weight of a candidate, less for each run that has tried it or its feature.
func (p *pool) promise(c *candidate) float64 {
	return c.weight / float64((1+c.tries)*(1+c.tries)*(1+p.tries[c.feature]))
}

// hasUntried reports whether a feature has never been tried.
func (p *pool) hasUntried() bool {
	return slices.ContainsFunc(p.candidates, func(c *candidate) bool { return p.tries[c.feature] == 0 })
}

// pick returns one of the most promising candidates, of a pool that is not empty. Every sixth time, what is frequent
// has the same chance as what is rare.
func (p *pool) pick(random *rand.Rand) *candidate {
	seed, even := random.Uint64(), random.IntN(6) == 0
	var best *candidate
	highest := math.Inf(-1)
	for _, c := range p.candidates {
		// By feature, so that one that many runs have had is not picked more often for that.
		luck := float64(choice.Mix(seed, uint64(c.feature))>>11) / (1 << 53)
		score := p.promise(c) * (1 + luck)
		if even {
			score = luck - float64(p.tries[c.feature]) + p.promise(c)/(1<<20)
		}
		if score > highest {
			best, highest = c, score
		}
	}
	return best
}

// try returns the next plan of a candidate. The first has the shortest delay that can work, later ones any up to
// longest.
func (p *pool) try(c *candidate, random *rand.Rand, shortest, longest overlay.Kind) Plan {
	if p.tries == nil {
		p.tries = map[Feature]int{}
	}
	first := c.tries < len(c.places) && c.arm != siteArm
	c.tries++
	p.tries[c.feature]++
	if t := c.trigger; c.arm == aimArm {
		from := 0
		if c.follows {
			from = t.Before
		}
		n := uint64(from + random.IntN(t.Times-from))
		return c.parent.withAim(nodes.Aim{Trigger: t.Name, N: n, Seed: uint64(random.Uint32())})
	}
	at := c.places[len(c.places)-1-(c.tries-1)%len(c.places)] // the latest first
	kind := max(at.least, shortest)
	if !first && (kind > overlay.Yield || random.IntN(2) == 0) && kind < longest {
		kind += overlay.Kind(random.IntN(int(longest-kind) + 1))
	}
	return c.parent.withDelay(Delay{at.goroutine, at.point, kind})
}
