package varied

import (
	"testing"
	"time"
)

func TestTables(t *testing.T) {
	for _, c := range []struct{ table string }{{"users"}} {
		s := Open(Options{Dir: "data", Table: c.table})
		s.Insert("users")
		s.Close()
	}
}

func TestSameOptions(t *testing.T) {
	s := Open(Options{Table: "other"})
	s.Close()
}

func TestFlush(t *testing.T) { flush(Options{Flush: 3000 * time.Millisecond}) }

func flush(o Options) {
	s := Open(o)
	s.Close()
}

func TestRing(t *testing.T) {
	r := NewRing(1000)
	r.Turn()
}

func partialRing() *ring { return &ring{} }

func TestPartialRing(t *testing.T) {
	r := partialRing()
	r.Turn()
}

func TestView(t *testing.T) {
	s := Open(Options{})
	v := s.view()
	v.Scan()
}
