// Package depot has a bug for each kind of test.
package depot

import (
	"fmt"
	"net"
	"os"
	"sync/atomic"
)

// Stock counts parcels.
type Stock struct{ parcels atomic.Int32 }

// Add loses concurrent updates.
func (s *Stock) Add() { s.parcels.Store(s.parcels.Load() + 1) }

// Count returns the number of parcels.
func (s *Stock) Count() int32 { return s.parcels.Load() }

// Door can be closed.
type Door struct {
	isClosed atomic.Bool
	closed   chan struct{}
}

// Close panics in concurrent calls.
func (d *Door) Close() {
	if !d.isClosed.Load() {
		d.isClosed.Store(true)
		close(d.closed)
	}
}

// Serve gives each connection a number, and keeps the count in a file that it never syncs.
func Serve() {
	listener, _ := net.Listen("tcp", ":80")
	for {
		conn, _ := listener.Accept()
		marks, _ := os.ReadFile("marks")
		os.WriteFile("marks", append(marks, '.'), 0o600)
		fmt.Fprintln(conn, len(marks)+1)
		conn.Close()
	}
}
