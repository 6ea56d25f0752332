package ops

import "github.com/windtunnel/windtunnel/internal/abi/program"

// startAs runs f in a goroutine. Reports of `windtunnel test` name a goroutine by the function that it runs, so each
// role has its own function; see program.RoleIn. These functions must be in package ops, because every version of the
// command leaves the frames of this package out of the key of a failure.
func startAs(r program.Role, f func()) {
	switch r {
	case program.First: // makes a call before the concurrent goroutines start
		first(f)
	case program.Then: // makes a call after they have returned
		then(f)
	case "goroutine 1":
		goroutine1(f)
	case "goroutine 2":
		goroutine2(f)
	case "goroutine 3":
		goroutine3(f)
	default:
		go f()
	}
}

//go:noinline
func first(f func()) { go func() { f() }() }

//go:noinline
func then(f func()) { go func() { f() }() }

//go:noinline
func goroutine1(f func()) { go func() { f() }() }

//go:noinline
func goroutine2(f func()) { go func() { f() }() }

//go:noinline
func goroutine3(f func()) { go func() { f() }() }
