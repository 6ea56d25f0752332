package ops

import (
	"fmt"
	"slices"

	"github.com/windtunnel/windtunnel/internal/abi/program"
)

// Beside aims half of the programs that Check generates at pairs of operations: one goroutine calls the operation
// called name, and another calls an operation listed in others. Use it if a type has so many operations that random
// programs seldom have the pairs that share state. Earlier pairs get more programs. In half of all programs, the calls
// then also have the same first argument, which is often a key.
func Beside(name string, others ...string) Setting {
	return func(c *checker) {
		for _, other := range others {
			c.pairs = append(c.pairs, [2]string{name, other})
		}
	}
}

// concurrentOperation returns the index of the first operation that has the name and may be called concurrently, or -1.
// An operation that is marked as first or afterAll is called only before or after the concurrent calls.
func (c *checker) concurrentOperation(name string) int {
	return slices.IndexFunc(c.operations, func(o Operation) bool { return o.name == name && !o.first && !o.afterAll })
}

func (c *checker) validatePairs() error {
	for _, pair := range c.pairs {
		for _, name := range pair {
			at := c.concurrentOperation(name)
			if at < 0 {
				return fmt.Errorf("ops.Beside names %q, must be an operation that is neither First nor End", name)
			}
			if pair[0] == pair[1] && c.operations[at].once {
				return fmt.Errorf("ops.Beside names %q twice, but a program calls it at most once", name)
			}
		}
	}
	return nil
}

// fromPair generates a program whose concurrent calls (Program.Beside) are one of the pairs passed to Beside. It leaves
// out the calls that follow the concurrent calls, which generator.after adds.
func (g *generator) fromPair() (p program.Program) {
	pair := g.pairs[g.rand.IntN(1+g.rand.IntN(len(g.pairs)))]
	// Shuffle the pair, because without a delay the first goroutine always runs first.
	for _, i := range g.rand.Perm(len(pair)) {
		o := g.c.operations[g.c.concurrentOperation(pair[i])]
		p.Beside, g.selected = append(p.Beside, []program.Call{g.callOf(o)}), append(g.selected, o)
	}
	p.Before = g.setupCalls()
	return p
}
