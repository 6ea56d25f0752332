package main

import (
	"testing"

	"golang.org/x/sync/errgroup"
)

func TestEveryOrderCounts(t *testing.T) {
	var customers errgroup.Group
	for i := 0; i < 2; i++ {
		customers.Go(func() error { order(); return nil })
	}
	if err := customers.Wait(); err != nil || sold.Load() != 2 {
		t.Fatal(err, sold.Load())
	}
}
