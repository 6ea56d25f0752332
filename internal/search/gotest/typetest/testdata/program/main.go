// Command program has a type of its own.
package main

import "sync/atomic"

type server struct{ handled atomic.Int64 }

func (s *server) handle() int64 { return s.handled.Add(1) }

func main() { new(server).handle() }
