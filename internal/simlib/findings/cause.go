package findings

import "github.com/windtunnel/windtunnel/sim/explore"

// ByCause holds one value for each cause of failure of each scenario. The zero value is empty.
type ByCause[T any] struct {
	// Variants also separates failures with one cause that are likely to be different bugs, such as panics at two lines
	// of a function; see Variant.
	Variants bool
	entries  []*entry[T]
}

type entry[T any] struct {
	scenario string
	cause    *explore.Failure
	value    T
}

// Find returns the value of a cause, or nil.
func (b *ByCause[T]) Find(scenario string, cause *explore.Failure) *T {
	for _, e := range b.entries {
		if e.scenario == scenario && e.cause.Same(cause) && (!b.Variants || Variant(e.cause) == Variant(cause)) {
			return &e.value
		}
	}
	return nil
}

// Add returns the value of a cause. If the cause is new, it is added with the zero value.
func (b *ByCause[T]) Add(scenario string, cause *explore.Failure) (value *T, isNew bool) {
	if known := b.Find(scenario, cause); known != nil {
		return known, false
	}
	e := &entry[T]{scenario: scenario, cause: cause}
	b.entries = append(b.entries, e)
	return &e.value, true
}

// Of returns the values of a scenario, in the order in which they were added.
func (b *ByCause[T]) Of(scenario string) []*T {
	var values []*T
	for _, e := range b.entries {
		if e.scenario == scenario {
			values = append(values, &e.value)
		}
	}
	return values
}

// All returns the values of all scenarios, in the order in which they were added.
func (b *ByCause[T]) All() []*T {
	var values []*T
	for _, e := range b.entries {
		values = append(values, &e.value)
	}
	return values
}
