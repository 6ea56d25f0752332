// Package box has two bugs in one function.
package box

import "sync"

// Box holds numbers.
type Box struct {
	mu    sync.Mutex
	items []int
}

func (b *Box) size() int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(b.items)
}

// Take removes the first or the last number, if there is one. It releases the lock after it has looked.
func (b *Box) Take(first bool) {
	if b.size() == 0 {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if first {
		b.items = b.items[1:]
	} else {
		b.items = b.items[:len(b.items)-1]
	}
}
