// Package in is internal.
package in

import "sync"

// Lock is a lock.
type Lock struct{ mu sync.Mutex }

// Lock locks and unlocks.
func (l *Lock) Lock() { l.mu.Lock(); l.mu.Unlock() }
