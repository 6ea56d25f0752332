package order

import "testing"

var limit = 1

func TestWrites(t *testing.T) {
	done := make(chan bool)
	go func() { limit = 2; close(done) }()
	<-done
}

func TestBetween(t *testing.T) {}

func TestReads(t *testing.T) {
	if limit != 1 {
		t.Fatal("an earlier test has changed the limit")
	}
}
