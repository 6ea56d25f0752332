// Package load schedules requests, and records how they ended.
//
//	Plan      when requests are due: at a constant rate or one that changes in stages, at even intervals or at
//	          random, all computed in integers. The arrivals of a part of a split plan keep the instants that they
//	          have in the whole plan
//	Target    the request that is sent for every arrival
//	Pacer     walks a plan on an absolute schedule: a late caller catches up in one burst
//	Engine    runs an Assignment: one attempt of one shard. Scripted simulates it in virtual time; package
//	          load/http sends it with net/http
//	Recorder  receives an engine's results: Released, NotStarted, Done. Tally is a worker's, emptied each window
//	Tap       observes what a Scripted engine executes, so that invariants need not rely on the system's counts
//
// A Closed plan has users who wait for their responses, which Crowd schedules. Everything else is an open model: users
// arrive whether or not the target responds. Each arrival has a planned instant, from which its latency is measured.
// How late the generator sent it is a separate measurement, the send lag. An arrival that would exceed
// Assignment.MaxInFlight outstanding requests is counted as not started. It never waits: otherwise a stalled target
// would slow the arrivals down and so hide its stall.
//
// Every arrival of a plan is accounted for exactly once. An arrival is released when the engine begins to send it:
//
//	planned = released + not started + those beyond the position that a stopped attempt reached
//	released = ok + failed + unknown + not sent (Outcome NotSent) + in flight
//
// and nothing is in flight once Run has returned. A sample belongs to the window in which it is recorded, which is
// when the request ended, not when it was sent.
//
// It is not guaranteed that a request is sent at its planned instant (the send lag shows the delay), or that a burst
// can be interrupted: the context and the callback Assignment.Gate are checked only before each burst.
package load
