package check

import (
	"fmt"

	"github.com/windtunnel/windtunnel/internal/base/detector"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// Invariant is a property that holds at every moment of a run. It keeps its own state, belongs to one run,
// and is called by one goroutine at a time.
type Invariant interface {
	// Name describes what must hold ("no push under REJECT"). It is the failure's key, so do not change it.
	Name() string
	// Observe processes the next noted fact. An error means that the invariant is violated; it says what was
	// expected and what was observed.
	Observe(Observation) error
	// End is called once, when nothing more will happen. It checks what must have happened by then. An error that
	// blames a particular step of the run should have the type Earlier.
	End() error
}

// Scanner is an Invariant that also examines state. Scan is called every few hundred steps and at the end.
type Scanner interface {
	Invariant
	Scan() error
}

// Broken reports which invariant was violated, and by what.
type Broken struct {
	Invariant string
	Cause     error
	Last      Observation // the fact that violated the invariant; zero if Scan or End found the violation
}

func (b *Broken) Error() string { return fmt.Sprintf("invariant %q broken: %v", b.Invariant, b.Cause) }

// Unwrap returns the invariant's error.
func (b *Broken) Unwrap() error { return b.Cause }

// Judge passes facts to invariants and remembers the first violation. It does not need a World: real nodes may
// note facts from any goroutine, and the Judge processes them in the order in which they acquire its lock.
type Judge struct {
	mu         detector.Mutex
	invariants []Invariant
	broken     *Broken
	ended      bool
}

// NewJudge returns a Judge with the given invariants.
func NewJudge(invariants ...Invariant) *Judge { return &Judge{invariants: invariants} }

// Add adds invariants, which receive the facts from now on.
func (j *Judge) Add(invariants ...Invariant) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.invariants = append(j.invariants, invariants...)
}

// Observe passes a fact to every invariant. It returns the first violation, also in all later calls. After a
// violation, no invariant is called again.
func (j *Judge) Observe(o Observation) *Broken {
	j.mu.Lock()
	defer j.mu.Unlock()
	for i := 0; i < len(j.invariants) && j.broken == nil; i++ { // Judge.each would copy o twice for every call
		if err := j.invariants[i].Observe(o); err != nil {
			j.broken = &Broken{Invariant: j.invariants[i].Name(), Cause: err, Last: o}
		}
	}
	return j.broken
}

// Scan calls Scan on the invariants that are Scanners.
func (j *Judge) Scan() *Broken { return j.each(scan) }

// step calls the invariants that examine state after every step.
func (j *Judge) step() *Broken { return j.each(step) }

// eventually returns the results of the Eventually invariants, in the order in which they were added.
func (j *Judge) eventually() []explore.Eventual {
	j.mu.Lock()
	defer j.mu.Unlock()
	var all []explore.Eventual
	for _, i := range j.invariants {
		if e, ok := i.(*eventually); ok {
			all = append(all, e.result())
		}
	}
	return all
}

// End tells every invariant that the run is over. Calling it again has no effect. It does not scan: the World
// did that before it ended its tasks, and their deferred calls may have changed the state since.
func (j *Judge) End() *Broken {
	j.mu.Lock()
	again := j.ended
	j.ended = true
	j.mu.Unlock()
	if again {
		return j.Broken()
	}
	return j.each(Invariant.End)
}

// Broken returns the first violation, or nil.
func (j *Judge) Broken() *Broken {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.broken
}

func (j *Judge) each(query func(Invariant) error) *Broken {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.broken != nil {
		return j.broken
	}
	for _, invariant := range j.invariants {
		if err := query(invariant); err != nil {
			j.broken = &Broken{Invariant: invariant.Name(), Cause: err}
			break
		}
	}
	return j.broken
}

func scan(i Invariant) error {
	if s, ok := i.(Scanner); ok {
		return s.Scan()
	}
	return nil
}
