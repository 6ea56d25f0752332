package overlay

// Strategy says how many random delays there are, on average.
type Strategy struct {
	Every  uint64 // one in Every points has a delay; 0: none
	Early  uint64 // a goroutine's N-th point has a delay with probability 1/(N·Early); 0: none
	Ranked uint64 // one in Ranked goroutines has a rank; 0: none
	// Deadline draws a delay of that kind at one in Deadline points, until such a delay has taken place; 0: none.
	// StrategyOf leaves it 0, because correct code with timeouts can fail under such a delay.
	Deadline uint64
}

// frequencies are the candidates for Strategy.Every: average numbers of points per delay.
var frequencies = [...]uint64{3, 8, 30, 100, 300, 1000}

// maxLowered is the largest expected number of delays in a run in which each goroutine has a rank (priority), as in the
// PCT (probabilistic concurrency testing) strategy of package choice.
const maxLowered = 4

// StrategyOf returns the strategy for the run of a seed in a search. points is how many a run without delays has. No
// strategy finds every kind of bug quickly, so the seed picks one:
//
//	half      delays at one point in 3 to one in 1,000. Some bugs need many, others one that no other disturbs
//	a quarter delays near the beginnings of goroutines, so that those with few points have as many as a long loop
//	a quarter PCT, as package choice has it: each goroutine has a rank, and a few delays lower one for a time
func StrategyOf(seed, points uint64) Strategy {
	switch kind, pick := seed>>8%4, seed>>16; kind {
	case 0:
		return Strategy{Early: 2}
	case 1:
		s := Strategy{Ranked: 1}
		if lowered := pick % (maxLowered + 1); lowered > 0 {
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
