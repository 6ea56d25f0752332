package shop

import (
	"reflect"
	"sync"
)

// Scanner needs a value that no test shows, and for which there can be no stub.
type Scanner struct {
	mu sync.Mutex
	of reflect.Type
}

func NewScanner(of reflect.Type) *Scanner { return &Scanner{of: of} }
func (s *Scanner) Scan() int              { s.mu.Lock(); defer s.mu.Unlock(); return s.of.NumField() }
