package growth

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

const (
	factor = 10 // the size of the large input divided by the usual size
	// maxGrowth is how many times a cost may grow when its input grows by factor. A linear cost has up to 15, because
	// a large input misses more caches, and a quadratic one has 100.
	maxGrowth = 18

	// Two costs that differ by less than this share, plus one of the constants below, are equal within noise.
	noiseShare  = 0.05
	noiseCPU    = 0.003 // seconds
	noiseMemory = 8     // MB
)

// cost is what the processes of one measurement have used.
type cost struct {
	cpu    time.Duration // of all processes
	memory float64       // the peak resident memory of the largest process, in MB
}

// atMost returns the lower of each figure. Noise only adds to a cost.
func (c cost) atMost(other cost) cost {
	return cost{min(c.cpu, other.cpu), min(c.memory, other.memory)}
}

// costs are the measurements of a row.
type costs struct {
	size                int  // the usual size; at least 2
	start, usual, large cost // at the sizes 1, size and factor*size
}

// judge measures until a round keeps the limit, or until all rounds have exceeded it, and returns the last round. Noise
// would have to raise every round to fail a linear cost, and to hide four fifths of a quadratic one to pass it.
func judge(rounds int, limit float64, measure func() costs) costs {
	c := measure()
	for i := 1; i < rounds && len(c.excess(limit)) > 0; i++ {
		c = measure()
	}
	return c
}

func (c costs) cpuGrowth() float64 {
	return c.growth(c.start.cpu.Seconds(), c.usual.cpu.Seconds(), c.large.cpu.Seconds(), noiseCPU)
}

func (c costs) memoryGrowth() float64 {
	return c.growth(c.start.memory, c.usual.memory, c.large.memory, noiseMemory)
}

// growth returns how many times more the large input costs than the usual one: 10 if the cost is linear, and about 100
// if it is quadratic. It subtracts the fixed cost at the size 1, which would hide quadratic growth. If the usual input
// costs less than the noise, the noise takes its place.
func (c costs) growth(start, usual, large, noise float64) float64 {
	linear := float64(factor*c.size-1) / float64(c.size-1)
	return factor / linear * max(0, large-start) / max(usual-start, noiseShare*start+noise)
}

// isStartCold reports whether the first measurement has paid for something that the others have found in a cache.
func (c costs) isStartCold() bool {
	return c.start.cpu.Seconds() > (1+noiseShare)*c.usual.cpu.Seconds()+noiseCPU ||
		c.start.memory > (1+noiseShare)*c.usual.memory+noiseMemory
}

// excess returns the costs that grow more than limit times.
func (c costs) excess(limit float64) (all []string) {
	if g := c.cpuGrowth(); g > limit {
		all = append(all, fmt.Sprintf("the CPU time grows %.0f times", g))
	}
	if g := c.memoryGrowth(); g > limit {
		all = append(all, fmt.Sprintf("the peak memory grows %.0f times", g))
	}
	return all
}

const tableHead = "| row | usual size | CPU seconds at 1, usual, 10 × usual | growth | peak MB | growth |\n" +
	"|---|---|---|---|---|---|\n"

func (c costs) tableRow(name string) string {
	return fmt.Sprintf("| %s | %d | %.3f, %.3f, %.3f | %.1f | %.0f, %.0f, %.0f | %.1f |\n", name, c.size,
		c.start.cpu.Seconds(), c.usual.cpu.Seconds(), c.large.cpu.Seconds(), c.cpuGrowth(),
		c.start.memory, c.usual.memory, c.large.memory, c.memoryGrowth())
}

func TestAFixedCostDoesNotHideQuadraticGrowth(t *testing.T) {
	for _, size := range []int{2, 10, 1000} {
		measure := func(of func(share float64) float64) costs {
			at := func(n int) cost {
				work := of(float64(n) / float64(size))
				return cost{time.Second + time.Duration(work*float64(time.Second)), 1000 + 1000*work}
			}
			return costs{size, at(1), at(size), at(factor * size)}
		}
		linear := measure(func(x float64) float64 { return x / 5 })
		assert.InDelta(t, factor, linear.cpuGrowth(), 0.01)
		assert.Empty(t, linear.excess(maxGrowth))
		square := measure(func(x float64) float64 { return x * x / 50 })
		assert.Less(t, square.large.cpu, 3*square.usual.cpu)
		assert.Len(t, square.excess(maxGrowth), 2, "size %d", size)
	}
}

// The speed of a shared machine changes by up to a half between two measurements.
func TestNoiseFailsNoLinearCostAndPassesNoQuadraticOne(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	failures := func(growth float64) (n int) {
		noisy := func(seconds float64) cost {
			return cost{cpu: time.Duration(seconds * (1 + random.Float64()/2) * float64(time.Second))}
		}
		for range 1000 {
			c := judge(7, maxGrowth, func() costs { return costs{1000, cost{}, noisy(1), noisy(growth)} })
			n += len(c.excess(maxGrowth))
		}
		return n
	}
	assert.Zero(t, failures(15))
	assert.Equal(t, 1000, failures(28))
}

func TestNoiseIsNoGrowth(t *testing.T) {
	c := costs{100, cost{time.Second, 30}, cost{time.Second - time.Millisecond, 30}, cost{1200 * time.Millisecond, 45}}
	assert.Empty(t, c.excess(maxGrowth))
	assert.False(t, c.isStartCold())
	c.start.cpu *= 2
	assert.True(t, c.isStartCold())
}
