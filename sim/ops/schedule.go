package ops

import (
	"reflect"
	"runtime"

	"github.com/windtunnel/windtunnel/internal/shm"
)

// The seeded scheduler of `windtunnel test` delays goroutines at their synchronisation operations. Those of this
// package are not part of what is tested. The scheduler takes two arguments of runtime.GOMAXPROCS, which change nothing
// otherwise, as commands for the running goroutine and those that it starts.

func exemptThisGoroutine()  { runtime.GOMAXPROCS(shm.Exempt) }
func includeThisGoroutine() { runtime.GOMAXPROCS(shm.Include) }

// included calls f, which is part of what is tested if the run is concurrent.
func (r *run) included(f func()) {
	if r.c.seeded && r.concurrent {
		includeThisGoroutine()
		defer exemptThisGoroutine()
	}
	f()
}

// construct returns a new value of the type.
func (r *run) construct() (subject reflect.Value) {
	r.c.refused = true
	r.included(func() { subject = r.c.construct.Call(nil)[0] })
	r.c.refused = false
	return subject
}
