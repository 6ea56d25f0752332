// Package shelves has a type with a lost update, and no tests.
package shelves

import "sync"

// Shelf is safe for concurrent use.
type Shelf struct {
	mu    sync.Mutex
	books int
}

// Count returns the number of books.
func (s *Shelf) Count() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.books
}

// Add adds a book, and returns their number.
func (s *Shelf) Add() int {
	books := s.Count() + 1
	s.mu.Lock()
	defer s.mu.Unlock()
	s.books = books
	return books
}
