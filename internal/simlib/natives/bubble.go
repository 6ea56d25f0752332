package natives

// Bubble describes a run in a testing/synctest bubble. There, package time has a fake clock, which advances only while
// all goroutines are blocked.
type Bubble struct {
	// Settle waits until the other goroutines are blocked. If it is set, the World keeps the bubble's clock at its
	// virtual time. If it is nil, that clock stands still, as the machine's clock nearly does in an ordinary run.
	Settle func()

	HasWorld  bool // a World is running; a nested World that its tasks create leaves the clock alone
	IsAllowed bool // a World with Config.AllowNative has run

	// Caught is set if a World has detected the use of a native goroutine or timer. The run may report a different
	// failure, because its task can continue until it next calls the Env.
	Caught *Catch
}

// Catch has the fields of the same names in sim.Failure.
type Catch struct{ Key, Message, Stack string }

// Advice ends each report of a native goroutine or timer.
const Advice = "\nfor code that cannot change, use package sim/cluster; if it does no harm, set sim.Config.AllowNative"

// Probed is the run that package probe is checking for uses of Go's own goroutines and timers. It is nil except in the
// process of a probe, which makes one run at a time.
var Probed *Bubble
