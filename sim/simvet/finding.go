package simvet

import (
	"go/ast"

	"github.com/windtunnel/windtunnel/internal/simlib/vet"
)

// A Finding is one violation that would make a run irreproducible. Its fields are Position, a token.Position, and
// Message, which reads "what: use what instead: why". Its methods Cause, What and Declared classify it.
type Finding = vet.Finding

// A Cause is the source of nondeterminism that a rule prevents.
type Cause = vet.Cause

// The causes.
const (
	MapOrder    = vet.MapOrder
	Goroutine   = vet.Goroutine
	WallClock   = vet.WallClock
	Randomness  = vet.Randomness
	SharedState = vet.SharedState
	Outside     = vet.Outside // I/O that bypasses the simulator
	Memory      = vet.Memory  // a dependence on an address or on the garbage collector
)

// Quick reads the files of a folder, with tests, and reports the commonest mistakes in the tasks of a World. These are
// native timers, go statements and random numbers in functions that take a core.Env, and their use of package variables
// that get a random value when the process starts. Quick takes milliseconds, because it needs no type checking, so a
// test can call it to name the likely cause of nondeterminism. [Packages] finds much more.
func Quick(folder string) []Finding { return vet.Quick(folder) }

// InWorld reports whether a comment above the package clause contains //simvet:world: the file runs inside a
// World, although its package as a whole does not.
func InWorld(file *ast.File) bool { return vet.InWorld(file) }
