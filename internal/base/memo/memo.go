// Package memo keeps the results of expensive functions.
//
// The parallel runs of a search need the same programs and snapshots. With a Map, the first caller computes the value
// of a key, and later callers with that key wait for it. Callers with other keys are not blocked. An error is not kept,
// so the next caller tries again. A Map never forgets a value: the number of its keys must be bounded.
//
//simvet:outside it serves the host of a cluster
package memo

import "sync"

// Map computes the value of each key once, unless that fails. It is safe for concurrent use.
type Map[T any] struct {
	mu      sync.Mutex // guards the map
	entries map[string]*entry[T]
}

type entry[T any] struct {
	mu    sync.Mutex // held while the value is computed
	value *T
}

// Get returns the value of a key.
func (m *Map[T]) Get(key string, compute func() (*T, error)) (*T, error) {
	m.mu.Lock()
	if m.entries == nil {
		m.entries = map[string]*entry[T]{}
	}
	if m.entries[key] == nil {
		m.entries[key] = &entry[T]{}
	}
	entry := m.entries[key]
	m.mu.Unlock()
	entry.mu.Lock()
	defer entry.mu.Unlock()
	if entry.value == nil {
		value, err := compute()
		if err != nil {
			return nil, err
		}
		entry.value = value
	}
	return entry.value, nil
}
