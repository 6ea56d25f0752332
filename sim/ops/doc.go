// Package ops finds the concurrency bugs of a type from a list of its operations.
//
//	func TestPool(t *testing.T) {
//		ops.Check(t, func() *Pool { return NewPool(2) },
//			(*Pool).Acquire, (*Pool).TryAcquire, (*Resource).Release, ops.Last((*Pool).Close))
//	}
//
// go test runs it, and `windtunnel test` searches its schedules.
//
// Check generates small concurrent programs that call these operations, and runs each of them many times. No model is
// needed: the type itself is the specification. Check makes the same calls one after the other, in every order that
// keeps the order of each goroutine, and a concurrent run is a finding if no such order explains it. A finding is
//
//	a crash   the process ends, by a panic in a goroutine of the type or by a fatal error
//	a panic   a call panics
//	a hang    a call never returns
//	a leak    goroutines are left after a Last operation, when every call has returned
//	a result  no sequential order that real time allows gives the results that the calls have returned
//	a race    the race detector reports one, with go test -race
//
// Programs in which a sequential order panics are left out, because they misuse the type. If all programs are left
// out, the test fails. Results are compared only if the type has no goroutines of its own, and if no argument is a
// function or expires, as a context can: such calls take effect more than once, or later. What differs between two
// equal sequential runs, such as a random token, is not compared. Time is virtual, so that a long timeout costs
// nothing.
//
// Arguments are made by type: numbers, strings, functions, channels, contexts that end. If an operation returns a
// value of a type that Check cannot make, such as a *Resource, that value is passed on to later calls of one
// goroutine.
//
// Under go test the programs run for about a second on all cores, in a child process, under Go's ordinary scheduler.
// The report has a command that repeats a program.
//
//	Check                        the test
//	Once, First, Last, End       when an operation may be called
//	Finally                      an operation that ends every program
//	Returns, Named               that an operation must return; its name in reports
//	Arg                          how to make arguments of a type
//	Beside                       pairs of operations to call concurrently more often
//	Patience, AnyResult, MayLeak which waits, results and leaks are no findings
//
//simvet:outside it runs goroutines and processes
package ops
