// Package simvet checks that code follows the rules that make a run inside a World reproducible.
//
// A World controls the time, the order of tasks, every message and every random number. Code that uses another
// source, such as the machine's clock, the Go scheduler or the iteration order of a map, gets results that no
// seed reproduces. Each finding names what is banned, what to use instead, and why:
//
//	time.Now: use env.Now (monotonic) or env.Wall: the machine's clock is not the World's
//
// What is checked:
//
//	symbols   clocks, timers, cancellation, random sources, blocking sync, and whole packages such as os;
//	          the tables are in internal/simlib/vet/bans.go
//	syntax    go, select, channels, recover, a "%p" in a format
//	maps      the result of a range over a map must not depend on the order. The loop may collect into a
//	          slice that the same function then sorts; count and add integers; keep a maximum; set or delete
//	          the entry of its own key; test for existence (return or assign one constant). It must not read
//	          what it collects. The same rules apply to maps.Keys, Values and All
//	variables a package variable is shared by every World of a process. Allowed are errors.New and
//	          fmt.Errorf sentinels, and unexported tables of plain values that the package only reads
//	atomics   a value stored in an atomic variable must not be computed from an earlier load of it
//
// An exception states its reason, at the end of the line or in a separate comment above it. An exception
// without a reason, or one that covers nothing, is itself a finding:
//
//	mu sync.Mutex //simvet:allow leaf lock: nothing waits or yields under it
//
// An exception at the declaration of a lock also covers its use.
//
// A package that never runs inside a World, such as a command or an adapter to a real library, says so above
// the package clause of one of its files, with the reason. If some of its files do run inside a World, they say
// that:
//
//	//simvet:outside it serves HTTP on a real port
//	//simvet:world
//
// [Analyzer] checks every file of a package except tests and generated files. [Packages] loads packages by
// pattern, and its caller can choose the files, and whether to check the tasks of tests. [Quick] needs no types, and
// finds the commonest mistakes within milliseconds.
//
// simvet does not detect: floating-point sums whose order varies, pointers printed by %v, comparison functions
// that consider two different things equal, order that depends on a library whose source it cannot read, or the
// effects of functions passed as values. Running a seed twice and comparing the traces detects many of these.
//
//simvet:outside it reads source files
package simvet
