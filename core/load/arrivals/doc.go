// Package arrivals runs a function for each arrival of a plan, on time. It is the part that all engines in real time
// have in common, whatever they send.
//
// One task paces: it wakes when an arrival is due, calls load.Assignment.Gate to ask whether it may still send, and
// releases all due arrivals in bursts. Goroutines do the work: each takes an arrival from a queue that always has room,
// so the pacer never waits for them, and a slow target never slows the schedule. An arrival that would exceed the
// maximum in flight is not started.
//
// This package is exempt from the determinism rules: it uses goroutines, channels and the machine's clock.
//
//simvet:outside it runs on the machine's clock; simulated workers use the scripted engine
package arrivals
