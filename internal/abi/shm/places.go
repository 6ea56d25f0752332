package shm

// The limits of Places.
const (
	MaxPlaces    = 4096 // Further places of a process are neither counted nor held.
	MaxHolds     = 512
	MaxPlaceFile = 64   // bytes
	MinHoldTime  = 20e6 // ns; a held goroutine checks this often whether it may continue
)

// Places counts how often the goroutines of a node pass each place, and says where one of them is held (stopped, so
// that a fault can begin meanwhile). A place is a scheduling point, identified by the two innermost lines of its stack
// outside of the standard library. The node and the host share this memory.
type Places struct {
	Counts    bool   // whether the node counts passes and holds goroutines
	NotBefore uint64 // No hold begins before this time. The node sets it to the maximum when a hold begins.
	Until     uint64 // when the held goroutine continues; the node sets it to MinHoldTime ahead

	Planned uint64 // the number of Holds, which must not change once the node counts
	Holds   [MaxHolds]Hold
	Seen    uint64 // from the node: the number of elements of All in use
	All     [MaxPlaces]Place
}

// A Hold stops a goroutine that passes a place within the given source lines.
type Hold struct {
	Spans  [2]Span // for the two lines of a place; PlaceFile names their files
	From   uint64  // when the hold becomes active, in ns since 1970; the largest number: the hold is over
	Passes uint64  // The node counts this down, and holds the goroutine that makes it 0.
}

// A Place counts how often goroutines have passed one place. The node writes it, and the host may reset Passes.
type Place struct {
	Lines  [2]PlaceLine // the innermost first; the second has the number 0 if there is none
	Passes uint64
}

// A PlaceLine is a line of source.
type PlaceLine struct {
	Number, FileLen uint32
	File            [MaxPlaceFile]byte
}

// PlaceFile returns how places name a file: without its folder, which differs between machines and versions.
func PlaceFile(path string) string {
	at := len(path)
	for at > 0 && len(path)-at < MaxPlaceFile && path[at-1] != '/' && path[at-1] != '\\' {
		at--
	}
	return path[at:]
}
