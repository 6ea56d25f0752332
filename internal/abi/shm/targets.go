package shm

// MaxTargets is the number of targets that a run can have.
const MaxTargets = 6

// A Target makes a run inject random delays at the scheduling points of some lines of source. Unlike a Delay, it does
// not depend on the numbers of goroutines and points, which an edit or another seed changes.
type Target struct {
	Spans [2]Span // A point matches if its stack has a line in each span.
	Seed  uint64
	Every uint64 // one in Every such points has a delay; 0: the target is not used
	Most  uint64 // the target injects at most this many delays
	Kind  uint64 // the kind of the delays, as in Delay.Kind
	Ranks uint64 // if 1, Kind is instead the scheduling priority of goroutines that start at the matching points
}

// A Span is a range of lines. The zero value matches every stack.
type Span struct {
	File        uint64 // see HashFile
	First, Last uint64
}

// Has reports whether the span contains a line of a file. file is a result of HashFile.
func (s Span) Has(file, line uint64) bool {
	return s.File == 0 || s.File == file && s.First <= line && line <= s.Last
}

// HashFile returns the hash of a file's name, as it appears in stack traces. The hash is never 0.
func HashFile(name string) uint64 {
	hash := uint64(0)
	for i := range len(name) {
		c := name[i]
		if c == '\\' { // The runtime has slashes on Windows, too.
			c = '/'
		}
		hash = hash*131 + uint64(c)
	}
	return hash<<1 | 1
}
