package overlay

// Strategy says how many random delays there are, on average.
type Strategy struct {
	Every  uint64 // one in Every points has a delay; 0: none
	Early  uint64 // a goroutine's N-th point has a delay with probability 1/(N·Early); 0: none
	Ranked uint64 // one in Ranked goroutines has a rank (a scheduling priority); 0: none
	// Deadline is for delays of the kind Deadline, which let a timeout expire. One in Deadline points draws such a
	// delay, until one has taken place; 0: none. StrategyOf leaves it 0, because correct code with timeouts can fail
	// under such a delay.
	Deadline uint64
}

// frequencies are the candidates for Strategy.Every: average numbers of points per delay.
var frequencies = [...]uint64{3, 8, 30, 100, 300, 1000}

// maxRankDrops is the largest expected number of delays that lower a goroutine's rank, in a run that follows the PCT
// (probabilistic concurrency testing) strategy of package choice.
const maxRankDrops = 4

// StrategyOf returns the strategy for the run of a seed in a search. points is the number of points in a run without
// delays. No strategy finds every kind of bug quickly, so the seed picks one. The shares of the seeds are:
//
//	half      delays at one point in 3 to one in 1,000. Some bugs need many delays, others a single one
//	a quarter delays near the beginnings of goroutines, so that short goroutines get as many as a long loop
//	a quarter PCT, as in package choice: each goroutine has a rank, and a few delays lower a rank for a time
func StrategyOf(seed, points uint64) Strategy {
	switch kind, pick := seed>>8%4, seed>>16; kind {
	case 0:
		return Strategy{Early: 2}
	case 1:
		s := Strategy{Ranked: 1}
		if lowered := pick % (maxRankDrops + 1); lowered > 0 {
			s.Every = max(points/lowered, frequencies[0])
		}
		return s
	default:
		useful := uint64(2) // the two highest frequencies are always used, so that short tests get delays
		for useful < uint64(len(frequencies)) && frequencies[useful] <= points/10 {
			useful++
		}
		return Strategy{Every: frequencies[pick%useful], Ranked: 16}
	}
}
